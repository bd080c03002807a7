// Another company's service, without an inbox: it writes a receipt for each request, and counts requests by idempotency
// key. Receipts are in a file, so that they survive a restart.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import type { OrderPlaced } from "../order-placed.ts";
import { readLines, type ReceiptLine } from "./receipt-line.ts";

const path = process.env["RECEIPTS_FILE"]!;
const counts = new Map<string, number>();
const count = (key: string): number => {
  const now = (counts.get(key) ?? 0) + 1;
  counts.set(key, now);
  return now;
};
if (existsSync(path)) for (const { key } of readLines(readFileSync(path, "utf8"))) count(key);

const server = createServer((request, response) => {
  void json(request).then(
    (body) => {
      const key = String(request.headers["idempotency-key"]);
      const line: ReceiptLine = { key, receipt: body as OrderPlaced };
      // After this call the line survives the death of the process.
      appendFileSync(path, `${JSON.stringify(line)}\n`);
      response.end(`request ${count(key)} for this receipt`);
    },
    // The relay was killed while it sent the request.
    () => response.writeHead(400).end(),
  );
});
server.listen(Number(process.env["RECEIPTS_PORT"]), "127.0.0.1");

process.on("SIGTERM", () => {
  server.close();
  server.closeIdleConnections();
});
