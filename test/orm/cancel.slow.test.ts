import assert from "node:assert/strict";
import { test } from "node:test";
import { ignore } from "../../src/errors.ts";
import { testOutbox } from "../support/outbox.ts";
import { requestedEffects } from "../../src/testing/requested-effects.ts";
import { message } from "../inbox/support.ts";
import { nested } from "./nested.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

const mail = (id: string, payload = "first") => ({ destination: "mail", id, payload, delayMs: 60_000 });

for (const name of subjectNames) {
  test(`with ${name}, effects are cancelled and replaced in a handler and in the application's transaction`, async (t) => {
    const { inbox, add, transaction, store } = await testOrm(t, name);
    const own = testOutbox({ store, producer: "accounting" });
    await transaction((db) =>
      own.sendAll(
        db,
        ["a", "b", "c", "d", "e"].map((id) => mail(id)),
      ),
    );
    const { result, error } = await inbox.process(message("paid"), async (_message, { db, outbox }) => {
      await add(db, "a");
      await nested(name, db, async () => {
        await outbox.cancel(mail("a"));
        throw new Error("undone");
      }).catch(ignore);
      return [await outbox.cancel(mail("b")), await outbox.replace(mail("c", "second"))];
    });
    assert.deepEqual([error, result], [undefined, ["cancelled", "replaced"]]);
    const answers = await transaction(async (db) => [
      await own.cancel(db, mail("d")),
      await own.replace(db, mail("e", "third")),
    ]);
    assert.deepEqual(answers, ["cancelled", "replaced"]);
    assert.deepEqual(
      (await requestedEffects(store)).map(({ id, payload }) => `${id} ${String(payload)}`),
      ["a first", "c second", "e third"],
    );
  });
}
