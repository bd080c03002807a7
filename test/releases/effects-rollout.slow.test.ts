// The shop and the payroll name their destinations alike. They go from 0.12.0, whose producers shared their slots, to the working tree,
// and then back to the last release. Meanwhile, effects wait in each state.
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { onTestEnd } from "../support/cleanup.ts";
import { testDatabase } from "../support/postgres.ts";
import { gate, until } from "../support/wait.ts";
import { openProducer, products, type Producer } from "./rollout-producer.ts";
import {
  hasArrived,
  isOver,
  Receivers,
  show,
  type Release,
  type Reply,
  type Requested,
} from "./rollout-receivers.ts";

/** The shop's process and the payroll's, of one release. */
type Pair = readonly [shop: Producer, payroll: Producer];

/** Effects that cannot go until a process of their producer, or an operator, ends what holds them. */
interface Hold {
  readonly producer: string;
  readonly effects: readonly Requested[];
  readonly end: (by: Producer) => Promise<unknown>;
}

/** Without a tenant, an effect's id is its idempotency key, unless the other producer was first. */
const tenants = ["acme", "globex", "initech", ""];
const destinations = ["partner", "bank-1", "bank-2", "mail-1", "mail-2"];
const decider = { by: "ann", why: "a test" };
const hour = 3_600;

const failsOnce = (): (() => Reply) => {
  let calls = 0;
  return () => [calls++ === 0 ? 500 : 200];
};

async function rollout(t: TestContext) {
  const { pool, schema } = await testDatabase(t, { max: 2 });
  const receivers = new Receivers();
  const urls = { shop: await receivers.listen(t, "shop"), payroll: await receivers.listen(t, "payroll") };
  const count = async (rows: string) => (await pool.query(`select from ${rows}`)).rowCount!;

  async function deploy(release: Release): Promise<Pair> {
    const open = (name: keyof typeof urls) =>
      openProducer(t, { name, release, schema, url: urls[name], destinations, receivers });
    return [await open("shop"), await open("payroll")];
  }

  /** Waits until these effects have arrived or are cancelled. It fails as soon as a receiver has seen a fault. */
  async function arrival(effects: readonly Requested[], meanwhile?: () => Promise<unknown>): Promise<void> {
    const left = () => effects.filter((effect) => !isOver(effect));
    await until(
      async () => (receivers.assertNoFault(), await meanwhile?.(), left().length === 0),
      Boolean,
      () => left().map(show),
    );
  }

  /**
   * In each tenant, one producer's effect holds its key in each way. Both producers have later effects with that key, so in 0.12.0
   * the other producer's wait too.
   */
  async function holdKeys(pair: Pair, name: string): Promise<Hold[]> {
    const holds: Hold[] = [];
    const ways = {
      delayed: { delayMs: 1_000 * hour, isBarred: true },
      cancelled: { delayMs: 1_000 * hour, isBarred: true },
      failing: { reply: (): Reply => [409, hour] },
      quarantined: { reply: (): Reply => [404] },
    };
    for (const [n, tenant] of tenants.entries())
      for (const [way, trouble] of Object.entries(ways)) {
        const [own, other] = n % 2 === 0 ? pair : pair.toReversed();
        const line = { destination: "partner", tenant, key: `${way}-${name}` };
        const effects = await own.request([{ ...line, ...trouble }, line]);
        await other.request([line, line]);
        const head = effects[0]!;
        const filter = { destination: "partner", producer: own.name, tenant, messageId: head.id };
        if ("reply" in trouble) {
          const where = `producer = '${own.name}' and tenant = '${tenant}' and message_id = '${head.id}'`;
          await until(() => count(`waiting where ${where} and state <> 'ready'`));
          Object.assign(head, { isBarred: true, reply: undefined });
          // A success between the failures shows the relay that the receiver is up.
          await arrival(await own.request([{ ...line, key: "between" }]));
        }
        async function end(by: Producer): Promise<unknown> {
          if (way === "cancelled") return by.cancel(head);
          head.isBarred = false;
          if (way === "delayed") return by.endDelay(head);
          if (way === "failing") return assert.equal(await by.admin.retryNow(filter, decider), 1);
          return by.admin.decideMany("retry", filter, { ...decider, expected: 1 });
        }
        holds.push({ producer: own.name, effects, end });
      }
    return holds;
  }

  /** An operator pauses a destination. Single effects, bundles and cancelled effects of both producers wait for it. */
  async function pauseByOperator(pair: Pair, destination: string): Promise<Hold> {
    const effects: Requested[] = [];
    await pair[0].admin.pause({ destination }, decider);
    for (const [n, tenant] of tenants.entries())
      for (const [side, one] of pair.entries()) {
        const line = { destination, tenant, key: "17", isBarred: true };
        const own = [...(await one.request([line, line])), ...(await one.bundle(line))];
        effects.push(...own, ...(await one.request([line])));
        // The other producer's effect with the same id must still arrive.
        if (n % 2 === side) for (const effect of [own[1]!, own[5]!]) await one.cancel(effect);
      }
    function end(by: Producer): Promise<unknown> {
      for (const effect of effects) effect.isBarred = false;
      return by.admin.resume({ destination }, decider);
    }
    return { producer: "shop", effects, end };
  }

  /** The payroll's receiver asks for a pause. Call it while only the payroll's relay runs. */
  async function pauseByReceiver([shop, payroll]: Pair, destination: string, ofShop: number): Promise<Hold> {
    const lines = tenants.map((tenant) => ({ destination, tenant, key: "17" }));
    const [first] = await payroll.request([{ ...lines[0]!, reply: () => [429, hour] }]);
    await until(() => count(`breaker where queue = '>${destination}' and name = 'asked'`));
    await until(() => count(`waiting where queue = '>${destination}' and last_failed_at is not null`));
    Object.assign(first!, { isBarred: true, reply: undefined });
    const barred = [first!, ...(await payroll.request(lines.map((line) => ({ ...line, isBarred: true }))))];
    const others = await shop.request(Array.from({ length: ofShop }, (_, n) => lines[n % lines.length]!));
    function end(by: Producer): Promise<unknown> {
      for (const effect of barred) effect.isBarred = false;
      return by.admin.retryNow({ destination }, decider);
    }
    return { producer: "payroll", effects: [...barred, ...others], end };
  }

  /**
   * Keeps four calls of each producer in flight until `answer`, with effects of both behind them. One call succeeds, and one fails once.
   * Two fail, and their effects are cancelled: one at once, and one in a transaction that commits after the effects have moved.
   */
  async function keepInFlight(pair: Pair) {
    const { opened, open } = gate();
    const heads: Requested[] = [];
    const lateCancels: Requested[] = [];
    const inHand = "may-have-been-sent";
    onTestEnd(t, open);
    for (const [side, one] of pair.entries()) {
      const fails = (): Reply => [409, hour];
      const replies = { sent: (): Reply => [200], retried: failsOnce(), stopped: fails, stoppedLate: fails };
      for (const [fate, reply] of Object.entries(replies)) {
        const line = { destination: "partner", tenant: tenants[3 * side]!, key: `${fate}-${one.name}` };
        const [head, next] = await one.request([{ ...line, reply: () => opened.then(reply) }, line, line]);
        await pair[1 - side]!.request([line, line]);
        await until(() => head!.calls.length);
        heads.push(head!);
        if (fate === "sent") await one.cancel(next!, inHand);
        if (fate === "stopped") await one.cancel(head!, inHand);
        if (fate === "stoppedLate") lateCancels.push(head!);
      }
    }
    // A relay may still begin a call in the second after a cancel.
    const noticed = AbortSignal.timeout(1_000);
    async function answer(): Promise<void> {
      await until(() => noticed.aborted);
      const ended = heads.filter(({ calls }) => calls.some(({ status }) => status !== undefined));
      assert.deepEqual(ended.map(show), []);
      const isSorted = async () => (await count("unsorted_queue where queue = '>partner'")) === 0;
      await pair[0].cancel(lateCancels[0]!, inHand, () =>
        pair[1].cancel(lateCancels[1]!, inHand, () => (open(), until(isSorted))),
      );
    }
    return { answer };
  }

  /** Lets the pairs request effects with the same keys in turn, until `stop`. Each round waits for the one before the last. */
  function traffic(first: Pair) {
    const state = { pairs: [first], rounds: 0, isOn: true };
    let earlier: Requested[][] = [];
    async function run(): Promise<void> {
      for (; state.isOn; state.rounds++) {
        const { pairs, rounds } = state;
        const effects: Requested[] = [];
        for (const one of pairs[rounds % pairs.length]!) {
          const lines = tenants.map((tenant) => ({
            destination: "partner",
            tenant,
            key: `busy-${rounds % 2}`,
          }));
          effects.push(...(await one.request(lines)));
          if (rounds % 5 === 0) effects.push(...(await one.bundle(lines[rounds % lines.length]!)));
        }
        if (rounds % 3 === 0) effects[rounds % effects.length]!.reply = failsOnce();
        earlier = [...earlier.slice(-2), effects];
        // A relay that stands still must not stop the requests, so a round waits for a limited time.
        const patience = AbortSignal.timeout(250);
        await until(() => patience.aborted || earlier[0]!.every(isOver));
      }
    }
    const running = run();
    const stop = () => ((state.isOn = false), running);
    onTestEnd(t, stop);
    async function moreRounds(more: number): Promise<void> {
      const wanted = state.rounds + more;
      await Promise.race([running, until(() => state.rounds >= wanted)]);
    }
    return { state, stop, moreRounds };
  }

  return {
    pool,
    schema,
    receivers,
    count,
    deploy,
    arrival,
    holdKeys,
    pauseByOperator,
    pauseByReceiver,
    keepInFlight,
    traffic,
  };
}

const end = (hold: Hold, pair: Pair) => hold.end(pair.find(({ name }) => name === hold.producer)!);

describe("an upgrade from 0.12.0 and a rollback to the last release", { concurrency: 2 }, () => {
  for (const afterwards of ["start", "runDue"])
    test(`each effect arrives once, in order and with its key, if the last release comes back with ${afterwards}`, async (t) => {
      const world = await rollout(t);
      const { pool, schema, receivers, count, arrival } = world;
      const { effects } = receivers;
      const allBut = (holds: readonly Hold[]) => [
        ...new Set(effects).difference(new Set(holds.flatMap((hold) => hold.effects))),
      ];

      // 0.12.0 fills the database. The early holds end after the upgrade, and the late ones after the rollback.
      await products["0.12.0"].migrate(pool, { schema });
      const old = await world.deploy("0.12.0");
      await old[1].start();
      // The producer with fewer effects moves to new slots: the payroll at one destination, and the shop at the other.
      const [few, many] = afterwards === "start" ? [2, 12] : [12, 2];
      const early = [await world.pauseByReceiver(old, "mail-1", few)];
      const late = [await world.pauseByReceiver(old, "mail-2", many)];
      await old[1].stop();
      early.push(await world.pauseByOperator(old, "bank-1"));
      late.push(await world.pauseByOperator(old, "bank-2"));
      const filling = await world.deploy("0.12.0");
      for (const one of filling) await one.start();
      early.push(...(await world.holdKeys(filling, "early")));
      late.push(...(await world.holdKeys(filling, "late")));
      const oldTraffic = world.traffic(filling);
      await oldTraffic.moreRounds(2);
      for (const one of filling) await one.stop();
      await oldTraffic.moreRounds(2);
      await oldTraffic.stop();
      assert.ok((await count("effect_bundle")) > 0);
      assert.equal(await count("quarantine where status = 'open'"), 2 * tenants.length);

      await products.today.migrate(pool, { schema });
      const today = await world.deploy("today");
      const traffic = world.traffic(today);
      await traffic.moreRounds(2);
      for (const one of today) await one.start();
      assert.ok((await count("waiting where queue = '>partner' and slot >= 64")) > 0);
      const inFlight = await world.keepInFlight(today);
      const before = await world.deploy("last");
      for (const one of before) await one.start();
      await inFlight.answer();

      // Both releases request and send.
      traffic.state.pairs = [before, today];
      const since = effects.length;
      const senders = () =>
        new Set(
          effects.slice(since).flatMap((one) => one.calls.map(({ release }) => release + one.producer)),
        );
      await until(
        senders,
        ({ size }) => size === 4,
        () => [...senders()],
      );
      await traffic.moreRounds(6);

      // The working tree runs alone. A hold stops only its own producer's effects.
      traffic.state.pairs = [today];
      await traffic.moreRounds(1);
      for (const one of before) await one.stop();
      await arrival(allBut([...early, ...late]));
      for (const hold of early) await end(hold, today);
      await traffic.stop();
      late.push(...(await world.holdKeys(today, "today")));
      await arrival(allBut(late));
      for (const one of today) await one.stop();
      for (const one of today) {
        const line = { destination: "partner", tenant: "acme", key: "left" };
        await one.request([line, line]);
        await one.bundle(line);
      }

      // The last release runs alone on the new schema.
      const back = await world.deploy("last");
      if (afterwards === "start") for (const one of back) await one.start();
      const runDue = () => Promise.all(back.map(({ consumer }) => consumer.runDue({ timeLimitMs: 900_000 })));
      const meanwhile = afterwards === "runDue" ? runDue : undefined;
      await arrival(allBut(late), meanwhile);
      for (const one of back) {
        const own = late.filter(({ producer }) => producer === one.name);
        for (const hold of own) await hold.end(one);
        await arrival(
          own.flatMap((hold) => hold.effects),
          meanwhile,
        );
        for (const delayMs of [0, 200])
          await arrival(
            await one.request([{ destination: "partner", tenant: "", key: "last", delayMs }]),
            meanwhile,
          );
      }
      await until(
        async () => (await meanwhile?.(), (await count("waiting")) + (await count("effect_bundle")) === 0),
      );

      receivers.assertNoFault();
      receivers.assertIdempotencyKeys();
      assert.deepEqual(effects.filter((one) => hasArrived(one) === (one.isCancelled === true)).map(show), []);
    });
});
