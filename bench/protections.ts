import Table from "cli-table3";
import { byTurns } from "./by-turns.ts";
import { protectionContenders } from "./contenders/inbox.ts";
import { benchServer } from "./setup.ts";

/** Measures the same handler with each protection: the figures of docs/advanced/protection.md. */
export async function benchProtections({ json, quick }: { readonly json: boolean; readonly quick: boolean }) {
  const server = await benchServer();
  try {
    const options = { url: server.url, accounts: 1_000, ms: quick ? 1_000 : 2_000, seed: 1 };
    const rates = await byTurns(protectionContenders, quick ? 1 : 5, options);
    if (json) return void process.stdout.write(`${JSON.stringify(rates)}\n`);
    const table = new Table({ head: ["protection", "messages/s", "bytes a message"], style: { head: [] } });
    for (const [name, { rate, bytes }] of Object.entries(rates))
      table.push([name, Math.round(rate).toLocaleString("en"), bytes.toFixed(1)]);
    process.stdout.write(`${table.toString()}\n`);
  } finally {
    await server.stop();
  }
}
