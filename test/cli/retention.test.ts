import assert from "node:assert/strict";
import test from "node:test";
import { consumer } from "../operate/quarantine/support.ts";
import { caughtUp } from "../operate/retention/cleanup-case.ts";
import { objects, testDesk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

const why = ["--by", "ann", "--why", "brokers keep 7d"];

test("inbox retention set, clean and retire, with what inbox status shows of them", async (t) => {
  const { pool, store, inbox } = await testDesk(t);
  const own = new TestRoute({ store, consumer });
  for (const id of ["old", "young"])
    await own.process({ producer: "shop", id, payload: "x" }, async () => undefined);
  await pool.query("update message set processed_at = now() - interval '3 days' where message_id = 'old'");

  const set = ["retention", "set", "2d", "--consumer", consumer];
  const tried = await inbox(...set, "--dry-run", "--json");
  assert.deepEqual(objects(tried.stdout), [{ older: 1 }]);
  assert.match(tried.stderr, /1 id is older/);
  assert.equal((await inbox(...set)).code, 2, "a reason is needed");
  const done = await inbox(...set, ...why);
  assert.deepEqual([done.code, done.stderr], [0, "Ids of accounting are kept for 2d.\n"]);

  const fresh = await inbox("status");
  assert.equal(fresh.code, 0);
  assert.match(fresh.stdout, /accounting.*all others.*2d.*none is old enough yet/);
  const kept = await inbox("retention", "clean");
  assert.equal(kept.code, 0);
  assert.match(kept.stderr, /Deleted 0 ids[^]*No ids of accounting are deleted: none is old enough yet/);

  await caughtUp(pool, { source: "kafka:payments" });
  await pool.query(
    "insert into source (consumer, source, every_ms) values ('accounting', 'kafka:old\u0007topic', 15000)",
  );
  const waits = await inbox("status");
  assert.equal(waits.code, 3);
  assert.match(waits.stdout, /waits for kafka:old\\u0007topic/);
  assert.match(waits.stdout, /kafka:payments.*progressing/);
  assert.match(waits.stdout, /kafka:old\\u0007topic.*starting/);
  const wrong = await inbox("retention", "retire", "kafka:nothing", "--consumer", consumer, ...why);
  assert.deepEqual([wrong.code, /inbox status/.test(wrong.stderr)], [1, true]);
  const retired = await inbox("retention", "retire", "kafka:old\u0007topic", "--consumer", consumer, ...why);
  assert.equal(retired.code, 0, retired.stderr);

  const clean = await inbox("retention", "clean", "--json");
  assert.equal(clean.code, 0, clean.stderr);
  assert.match(clean.stderr, /Deleted 1 id in \d/);
  assert.equal(objects(clean.stdout)[0]!["deleted"], 1);
  const fine = await inbox("status");
  assert.equal(fine.code, 0, fine.stderr);
  assert.match(fine.stdout, /are deleted/);
  const { retention } = objects((await inbox("status", "--json")).stdout).at(-1) as {
    retention: { windows: { windowMs: number; horizon: string }[] };
  };
  assert.equal(retention.windows[0]!.windowMs, 172_800_000);
  assert.ok(Date.parse(retention.windows[0]!.horizon) > 0);

  const forever = await inbox("retention", "set", "forever", "--consumer", consumer, ...why);
  assert.match(forever.stderr, /are kept forever/);
  const effects = await inbox("retention", "set", "90d", "--effects", ...why);
  assert.match(effects.stderr, /Ids of effects are kept forever, because a consumer[^]*Your 90d/);
  await inbox(...set, ...why);
  const longest = await inbox("retention", "set", "90d", "--effects", ...why);
  assert.equal(longest.stderr, "Ids of effects are kept for 90d.\n");
  const { rows } = await pool.query<{ kind: string }>("select kind from decision order by id");
  assert.deepEqual(
    rows.map(({ kind }) => kind),
    ["window", "retire-source", "window", "window", "window", "window"],
  );
});

test("wrong usage of inbox retention ends with 2", async (t) => {
  const { inbox } = await testDesk(t);
  for (const args of [
    ["set", "soon", "--consumer", "x"],
    ["set", "0s", "--consumer", "x"],
    ["set", "2d"],
    ["set", "2d", "--consumer", "x", "--effects"],
    ["set", "2d", "--effects", "--producer", "x"],
    ["retire", "--consumer", "x"],
  ]) {
    assert.equal((await inbox("retention", ...args)).code, 2, args.join(" "));
  }
});

test("inbox erase", async (t) => {
  const { store, inbox } = await testDesk(t);
  const own = new TestRoute({ store, consumer });
  await own.accept({ producer: "shop", id: "order-17", payload: "secret", headers: { a: "b" } });
  const args = ["erase", "order-17", "--consumer", consumer, "--producer", "shop"];
  const open = await inbox(...args, ...why);
  assert.deepEqual([open.code, /--discard/.test(open.stderr)], [3, true]);
  const tried = await inbox(...args, "--discard", "--dry-run");
  assert.match(tried.stderr, /Would erase of order-17: bodies \(1 row\)/);
  assert.equal((await inbox(...args, "--discard")).code, 2);
  const erased = await inbox(...args, "--discard", "--json", ...why);
  assert.equal(erased.code, 0, erased.stderr);
  assert.equal(objects(erased.stdout)[0]!["bodies"], 1);
  assert.match((await inbox(...args, ...why)).stderr, /Nothing of order-17 is kept but its id/);
  const missing = await inbox("erase", "missing", "--consumer", consumer, "--producer", "shop", ...why);
  assert.equal(missing.code, 1);
  assert.equal((await inbox(...args, "--effect", "email", ...why)).code, 2);
});
