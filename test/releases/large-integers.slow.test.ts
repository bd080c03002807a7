import assert from "node:assert/strict";
import { test } from "node:test";
import * as current from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { importReleased } from "./build-release.ts";
import { reinstall } from "./old-schema.ts";

/** The last release that rounds. */
const released = (await importReleased("ff572b0c", ["src/index.ts"])) as typeof current;

type Release = typeof current;
type Order = { id: unknown; id_str: string };

const large = "820982911946154508";
const bodyWith = (id: string) =>
  `{"id":${id},"id_str":"${id}","iban":"12345678901234567890","lines":[{"at":1700000000123456789}]}`;

const forwards: Record<string, (order: Order, message: current.Message) => unknown> = {
  "the body": (order) => order,
  "a copy of the body": (order) => ({ ...structuredClone(order), paid: true }),
  "a field": ({ id }) => ({ order: id }),
  "a field that was a string": ({ id_str }) => ({ id_str }),
};

/** These are only the same for an effect, which has room for several fingerprints. */
const effectForwards: typeof forwards = {
  ...forwards,
  "a field as text": ({ id }) => ({ order: String(id) }),
  "the key": (_, { key }) => ({ order: key }),
};

test("ids, keys and fingerprints are those of the release that rounds", () => {
  const [before, now] = [released, current].map(({ formats }) => {
    const format = formats.json({ producer: "shop", idPath: "/id", keyPath: "/lines/0/at" });
    const [item] = format.read({ body: bodyWith(large) });
    const message = (item as { received: current.Message }).received;
    message.json();
    return [message.id, message.key, message.fingerprint("j"), message.fingerprint("b")];
  });
  assert.deepEqual(now, before);
  assert.equal(now![0], large);
});

test("a forwarded body is no conflict across an upgrade", async (t) => {
  const { options, closing, pool, admin } = await shop(t);
  let work: current.MessageHandler = () => [];
  const open = (release: Release) =>
    closing(
      release.defineConsumer({
        ...options,
        routes: { orders: { handler: (message, context) => work(message, context) } },
        destinations: { erp: () => release.sent() },
      }),
    );
  const consumers = new Map([released, current].map((release) => [release, open(release)]));
  let count = 0;
  const messageOf = (release: Release, id = large) =>
    release.createMessage({ producer: "shop", id: `m${count++}`, key: id, payload: bodyWith(id) });
  const handle = async (release: Release, id?: string) =>
    (await consumers.get(release)!.route("orders").process(messageOf(release, id))).outcome;

  async function sendInOwnTransaction(release: Release, id: string, json: unknown): Promise<boolean> {
    const client = await pool.connect();
    try {
      await client.query("begin");
      return (await consumers.get(release)!.outbox.send(client, { destination: "erp", id, json })).fresh;
    } finally {
      await client.query("commit").finally(() => client.release());
    }
  }

  /** Forwards the body in each way, under the ids of this turn. */
  async function forwardAll(release: Release, turn: string, isFirst: boolean): Promise<void> {
    for (const [name, forward] of Object.entries(effectForwards)) {
      const id = `${name} ${turn}`;
      const jsonOf = (message: current.Message) => forward(message.json() as Order, message);
      work = (message, { outbox }) => void outbox.send({ destination: "erp", id, json: jsonOf(message) });
      assert.equal(await handle(release), "applied", id);
      assert.equal(await sendInOwnTransaction(release, `own ${id}`, jsonOf(messageOf(release))), isFirst, id);
    }
    work = () => [];
    for (const [name, forward] of Object.entries(forwards))
      for (const call of ["process", "accept"] as const) {
        const id = `${name} ${turn} ${call}`;
        const message = messageOf(release);
        const given = { producer: "copies", id, json: forward(message.json() as Order, message) };
        const { outcome } = await consumers.get(release)!.route("orders")[call](given);
        assert.equal(outcome, call === "accept" ? "stored" : isFirst ? "applied" : "duplicate", id);
      }
  }

  await reinstall(pool, released);
  await forwardAll(released, "before", true);
  await consumers.get(released)!.close();
  await current.migrate(pool);
  await forwardAll(current, "before", false);
  for (const isFirst of [true, false]) await forwardAll(current, "after", isFirst);
  assert.equal(await admin.countQuarantine(), 0);

  work = (message, { outbox }) => void outbox.send({ destination: "erp", id: "one", json: message.json() });
  assert.deepEqual(
    [await handle(current), await handle(current, "820982911946154509")],
    ["applied", "rejected"],
  );
});
