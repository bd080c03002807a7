import assert from "node:assert/strict";
import test from "node:test";
import { formats } from "../../../src/index.ts";
import type { MessageCandidate } from "../../../src/message/check-message.ts";
import { isRejected, type Received } from "../../../src/message/message.ts";

function read(parts: MessageCandidate): Received {
  const [item] = formats
    .custom(() => ({ producer: "crm", id: "1", ...parts }))
    .read({ body: "{}", headers: {} });
  assert.equal(item?.kind, "message");
  return item.received;
}

test("formats.custom takes whole numbers and written times, as the other formats do", () => {
  for (const time of ["2030-01-31T12:00:00Z", 1_896_091_200, 1_896_091_200_000]) {
    const message = read({
      tenant: 7,
      producer: 8,
      id: 2n ** 63n,
      key: 0,
      type: 9,
      time,
      headers: { attempt: 2 },
    });
    assert.ok(!isRejected(message));
    assert.deepEqual(
      [
        message.tenant,
        message.producer,
        message.id,
        message.key,
        message.type,
        message.time?.toISOString(),
        message.headers["attempt"],
      ],
      ["7", "8", "9223372036854775808", "0", "9", "2030-01-31T12:00:00.000Z", "2"],
    );
  }
  assert.equal(isRejected(read({ key: null, type: null, time: null })), false);
});

test("formats.custom rejects a number that may have been rounded, and a time that it cannot read", () => {
  for (const parts of [
    { id: 2 ** 53 },
    { id: 1.5 },
    { id: Number.NaN },
    { tenant: 1e21 },
    { key: 2 ** 60 },
    { tenant: null },
    { time: "soon" },
  ])
    assert.ok(isRejected(read(parts)), JSON.stringify(parts));
});
