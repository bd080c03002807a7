import assert from "node:assert/strict";
import { test } from "node:test";
import { debeziumChange } from "../../../src/message/formats/debezium-change.ts";
import { isRejected } from "../../../src/message/message.ts";

test("a Debezium change with an empty position is refused, because all changes of its row would have one id", () => {
  const codes = [5, "", " "].flatMap((lsn) => {
    const source = {
      connector: "postgresql",
      name: "shop",
      db: "shop",
      schema: "public",
      table: "payment",
      lsn,
    };
    return debeziumChange()
      .read({ key: '{"id":1}', body: JSON.stringify({ op: "u", after: { id: 1 }, source }) })
      .map((item) =>
        item.kind === "message" && isRejected(item.received) ? item.received.rejected.code : item.kind,
      );
  });
  assert.deepEqual(codes, ["message", "no-identity", "no-identity"]);
});
