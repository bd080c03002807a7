import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { MadeDestination } from "transactional-inbox";
import type { Journal } from "./journal.ts";

const secret = `whsec_${Buffer.alloc(24, 1).toString("base64")}`;

/** Sends webhooks to a customer's server, which notes their ids in the journal. */
export const customerWebhooks = (journal: Journal): MadeDestination => ({
  history: "30d",
  async via({ onClose }) {
    // Earlier releases lack this export.
    const { webhookDestination } = await import("transactional-inbox/relay");
    const server = createServer((request, response) => {
      journal.renewed.push(String(request.headers["ce-id"]));
      request.resume().on("end", () => response.writeHead(204).end());
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    onClose(() => server.close().closeAllConnections());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return webhookDestination({ endpoint: () => ({ url, secret }), allowPrivateAddresses: true });
  },
});
