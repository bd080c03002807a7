// A preset for Microsoft Graph's notifications about Outlook's emails and events: `graph({ secret })`.
// They are not signed. Each one repeats the clientState of your subscription, which is the `secret`.
import { formats } from "transactional-inbox";
import { defineSender, isSameSecret } from "transactional-inbox/senders";

interface Change {
  clientState?: string;
  subscriptionId: string;
  changeType: string;
  resourceData: { id: string; "@odata.etag"?: string };
}

function changesOf(body: Uint8Array | string | null): Change[] {
  try {
    const { value } = JSON.parse(Buffer.from(body ?? "").toString()) as { value: Change[] };
    return [...value];
  } catch {
    return [];
  }
}

export const graph = defineSender({
  name: "graph",
  // When you create a subscription, Graph posts a validationToken, and expects it back as plain text.
  // That request carries no secret, so the handshake says `verified: true`.
  handshake({ request }) {
    const text = new URL(request.url).searchParams.get("validationToken");
    return text === null ? undefined : { text, verified: true };
  },
  verify({ body }, { secret }) {
    const changes = changesOf(body);
    return changes.length > 0 && changes.every((one) => isSameSecret(one?.clientState, secret));
  },
  format: ({ producer = "graph" }) =>
    formats.custom(({ body }) =>
      changesOf(body).map(({ subscriptionId, changeType, resourceData }) => ({
        producer,
        // Outlook's etag changes with each version. If your resource has no such field, two changes of one
        // object get the same id, and the second is dropped. Use crypto.randomUUID() as the id then, and
        // let your handler read the object's current state.
        id: [subscriptionId, changeType, resourceData.id, resourceData["@odata.etag"]].join(":"),
        key: resourceData.id,
        type: changeType,
        // Leave clientState out, because payloads are stored.
        payload: JSON.stringify({ subscriptionId, changeType, resourceData }),
      })),
    ),
  repeats: true,
  timeoutMs: 3_000,
});
