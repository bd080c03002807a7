import assert from "node:assert/strict";
import { test } from "node:test";
import { hasMoreRows } from "../../src/store/explain/has-more-rows.ts";
import { put, testStore } from "../operate/quarantine/support.ts";
import { keepLog } from "../support/log.ts";
import { desk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

test("a consumer's page shows what fails, what is in quarantine, and what it applied last", async (t) => {
  const database = await testStore(t);
  const { store } = database;
  const deliver = (consumer: string, id: string): Promise<unknown> =>
    new TestRoute({ store, consumer, logger: keepLog().logger }).process(
      { id, producer: "shop", payload: "{}" },
      () => {
        if (id === "fails") throw new Error("no refund today");
      },
    );
  for (const id of ["first", "second"]) await deliver("accounting", id);
  await deliver("stock", "foreign");
  await deliver("accounting", "fails");
  await put(store, "stays");
  const { get } = desk(database);
  const { text } = await get("/consumer?consumer=accounting");
  assert.match(
    text,
    /Failing[^]*>fails<[^]*no refund today[^]*its sender[^]*>stays<[^]*Applied last[^]*>second<[^]*>first</,
  );
  assert.doesNotMatch(text, /foreign|Applied last[^]*stays/);
  assert.equal((await get("/consumer?consumer=acounting")).status, 404);
  assert.deepEqual(
    [await hasMoreRows(store, "ledger", 3), await hasMoreRows(store, "ledger", 4)],
    [true, false],
  );
});
