import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { MadeDestination } from "transactional-inbox";
import type { WebhookEndpoint } from "transactional-inbox/relay";
import type { Journal } from "./journal.ts";

const secret = `whsec_${Buffer.alloc(24, 1).toString("base64")}`;

/** Sends webhooks to a customer's server, which notes their ids in the journal. */
export const customerWebhooks = (journal: Journal, looksUp: boolean): MadeDestination => ({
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
    const find = "select $1::text as url, $2::text as secret";
    return webhookDestination({
      endpoint: async (_, context) =>
        looksUp ? (await context.query<WebhookEndpoint>(find, [url, secret])).rows[0] : { url, secret },
      allowPrivateAddresses: true,
    });
  },
});
