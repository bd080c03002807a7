import assert from "node:assert/strict";
import test from "node:test";
import { computeFingerprint } from "../../src/message/fingerprint.ts";
import type { Message } from "../../src/message/message.ts";
import { fingerprintOf, hasPayload } from "../../src/message/same-payload.ts";
import { senderIn } from "../../src/message/senders/sender.ts";
import { meta } from "../../src/senders.ts";

const { format } = senderIn(meta({ secret: "s", verifyToken: "t" }))!;
const contacts = [{ wa_id: "4911", profile: { name: "Jane" } }];
const requestOf = (lists: object) =>
  JSON.stringify({
    entry: [
      {
        id: "1",
        changes: [{ field: "messages", value: { messaging_product: "whatsapp", contacts, ...lists } }],
      },
    ],
  });
const read = (lists: object) =>
  format.read({ body: requestOf(lists) }).map((item) => (item as { received: Message }).received);
const withContact = (lists: object) =>
  read(lists).flatMap((one) => (one.text()!.includes("Jane") ? one.id : []));
const status = (id: string, recipient_id: string, more = {}) => ({
  id,
  status: "read",
  recipient_id,
  ...more,
});

test("the only contact of a request stays with the updates of that person", () => {
  const statuses = [
    status("a", "4911"),
    status("b", "4922"),
    status("c", "group", { recipient_participant_id: "4911" }),
  ];
  const messages = [
    { id: "m", from: "4911" },
    { id: "n", from: "4933" },
  ];
  assert.deepEqual(withContact({ messages, statuses }), ["m", "a:read", "c:read:4911"]);
  assert.deepEqual(withContact({ messages: [{ id: "m", from: "49011" }], statuses: [status("b", "4922")] }), [
    "m",
  ]);
});

test("a status keeps a contact whose number has another prefix", () => {
  const contacts = [{ wa_id: "551155501234", profile: { name: "Jane" } }];
  const statuses = [status("own", "5511955501234"), status("other", "5511955509876")];
  assert.deepEqual(withContact({ contacts, statuses }), ["own:read"]);
});

test("a status without the contact has the fingerprints that release 0.7.0 has stored", () => {
  const statuses = [status("b", "4922")];
  const [, message] = read({ messages: [{ id: "m", from: "4911" }], statuses });
  for (const consumerMode of ["b", "j"] as const) {
    const fingerprint = fingerprintOf(message!, consumerMode);
    const stored = computeFingerprint(fingerprint.mode, requestOf({ statuses }));
    assert.deepEqual(fingerprint, stored);
    assert.ok(hasPayload(message!, stored));
  }
});
