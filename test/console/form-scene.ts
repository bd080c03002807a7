// The traffic around a form: a consumer whose messages fail on demand, and a destination with a real HTTP receiver.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type pg from "pg";
import { createAdmin, defineConsumer, quarantine, type Consumer, type EffectInput } from "../../src/index.ts";
import type { Admin } from "../../src/operate/admin-types.ts";
import { httpDestination } from "../../src/relay.ts";
import { transaction } from "../../src/store/connection.ts";
import { quarantining } from "../../src/store/quarantine/quarantine-message.ts";
import type { WaitingRow } from "../../src/store/queue/list-waiting.ts";
import type { Store } from "../../src/store/store.ts";
import { storedMessage } from "../operate/quarantine/support.ts";
import { identityDigest } from "../../src/message/identity.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { gate } from "../support/wait.ts";

export const hourMs = 3_600_000;
/** The colleague. */
export const bob = { by: "bob", why: "I was faster" };

/** How the handler or the receiver treats an id. `fails`: it waits for an hour. `busy`: the whole destination does. */
type Trouble = "fails" | "rejected" | "busy";
const statuses = { fails: 408, rejected: 422, busy: 429 };

type More = Partial<Pick<EffectInput, "delayMs" | "lifetimeMs" | "tenant" | "type" | "json">>;

/** An effect that gets a new lifetime is scheduled for a time that has passed. */
const stateOf = ({ state, dueAt, storedAt, waitedMs }: WaitingRow): string =>
  dueAt !== undefined && dueAt.getTime() <= storedAt.getTime() + waitedMs ? "ready" : state;

let scenes = 0;

/** No worker runs by itself, so between two calls of `work` only the console changes anything. */
export class Scene {
  /** The name of both the consumer and the destination. Scenes share a database. */
  readonly name = `shop${++scenes}`;
  readonly troubles = new Map<string, Trouble>();
  consumer!: Consumer;
  admin!: Admin;
  #store!: Store;
  readonly #pool: pg.Pool;
  #succeeded: string[] = [];
  readonly #commits: (() => Promise<unknown>)[] = [];

  private constructor(pool: pg.Pool) {
    this.#pool = pool;
  }

  static async open(t: Scope, pool: pg.Pool): Promise<Scene> {
    const scene = new Scene(pool);
    const retry = { delayMs: hourMs, maxDelayMs: hourMs };
    const url = await scene.#receiver(t);
    scene.consumer = defineConsumer({
      name: scene.name,
      pool,
      logger: keepLog().logger,
      retry,
      routes: { orders: { handler: (message) => scene.#handle(message.id, message.json()) } },
      destinations: {
        [scene.name]: {
          via: () => httpDestination({ url, retry: { ...retry, idempotencyWindowMs: 23 * hourMs } }),
          history: "7d",
        },
      },
    });
    onTestEnd(t, () => scene.consumer.close());
    onTestEnd(t, () => scene.commit());
    scene.#store = await scene.consumer.store();
    scene.admin = createAdmin({ store: scene.#store });
    return scene;
  }

  #handle(id: string, payload: unknown) {
    if (this.troubles.get(id) === "rejected") return quarantine("no account");
    if (this.troubles.has(id)) throw new Error("The tax service has no such customer.");
    this.#succeeded.push((payload as { item: string }).item);
    return undefined;
  }

  async #receiver(t: Scope): Promise<string> {
    const server = createServer((request, response) => {
      void json(request).then((body) => {
        const { item: id } = body as { item: string };
        const trouble = this.troubles.get(id);
        if (trouble === undefined) this.#succeeded.push(id);
        const headers = trouble === "busy" ? { "retry-after": "3600" } : {};
        response.writeHead(trouble === undefined ? 200 : statuses[trouble], headers).end();
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestEnd(t, () => {
      server.closeAllConnections();
      server.close();
    });
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  }

  /** Runs what is due, and resolves with the `item` of each payload that the handler has applied or the receiver has accepted. */
  async work(): Promise<readonly string[]> {
    this.#succeeded = [];
    await this.consumer.runDue({ timeLimitMs: 120_000 });
    return this.#succeeded.sort();
  }

  /** Stores messages that will fail. */
  async acceptFailing(...ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      this.troubles.set(id, "fails");
      await this.consumer.route("orders").accept({ producer: "shop", tenant: id, id, json: { item: id } });
    }
  }

  async #quarantining(id: string, code: string) {
    const message = storedMessage(id, {
      source: "orders",
      payload: Buffer.from(JSON.stringify({ item: id })),
    });
    const identity = { ...message, digest: identityDigest(this.name, message) };
    const entry = { ...message, identity, rawIdentity: undefined, code, error: "no account", attempts: 1 };
    return quarantining(this.#store, { consumer: this.name, handlerVersion: "1" }, entry);
  }

  /** Puts messages into quarantine, all with one cause. */
  async quarantine(code: string, ...ids: readonly string[]): Promise<void> {
    for (const id of ids) await transaction(this.#store, await this.#quarantining(id, code));
  }

  /** The same in a transaction that stays open until `commit`. */
  async quarantineSlowly(code: string, id: string): Promise<void> {
    const write = await this.#quarantining(id, code);
    await this.#holdOpen((hold) => transaction(this.#store, (tx) => write(tx).then(hold)));
  }

  /** Leaves a schedule as if its route had been removed. */
  async leaveSchedule(route: string): Promise<void> {
    await this.#pool.query(
      `insert into inbox.schedule (consumer, name, route, cron, time_zone, missed, queue, next_at)
       values ($1, $2, $2, '0 2 * * *', 'UTC', 'all', $1, now() + interval '1 day')`,
      [this.name, route],
    );
  }

  /** The newest entry of a message or an effect. */
  async entry(messageId: string): Promise<string> {
    return (await this.#entries()).find((row) => row.messageId === messageId)!.id;
  }

  async #entries() {
    const places = [{ consumer: this.name }, { destination: this.name }];
    return (
      await Promise.all(places.map((one) => this.admin.listQuarantine({ ...one, status: "all" })))
    ).flat();
  }

  #effect = (id: string, more: More) =>
    ({ destination: this.name, id, json: { item: id }, ...more }) as never;

  /** Requests effects. */
  async send(ids: readonly string[], more: More = {}): Promise<void> {
    await inTransaction(this.#pool, async (tx) => {
      for (const id of ids) await this.consumer.outbox.send(tx, this.#effect(id, more));
    });
  }

  /** The same in a transaction that stays open until `commit`. */
  sendSlowly(id: string, more: More = {}): Promise<void> {
    return this.#holdOpen((hold) =>
      inTransaction(this.#pool, (tx) => this.consumer.outbox.send(tx, this.#effect(id, more)).then(hold)),
    );
  }

  async replace(id: string, more: More): Promise<void> {
    await inTransaction(this.#pool, (tx) => this.consumer.outbox.replace(tx, this.#effect(id, more)));
  }

  async #holdOpen(run: (hold: () => Promise<void>) => Promise<unknown>): Promise<void> {
    const [written, released] = [gate(), gate()];
    const ended = run(() => (written.open(), released.opened));
    this.#commits.push(() => (released.open(), ended));
    await Promise.race([written.opened, ended]);
  }

  /** Commits the transactions that are still open. */
  async commit(): Promise<void> {
    for (const commit of this.#commits.splice(0)) await commit();
  }

  /** The state of each message and effect that waits or has been in quarantine, of each pause and schedule, and of the destination's backoff. */
  async states(): Promise<Readonly<Record<string, string>>> {
    const { admin, name } = this;
    const states: Record<string, string> = {};
    for (const row of (await this.#entries()).toReversed()) states[row.messageId!] = row.status;
    for (const place of [{ consumer: name }, { destination: name }])
      for (const row of (await admin.searchWaiting(place)).rows)
        states[row.messageId] = [states[row.messageId] ?? [], stateOf(row)].flat().join(", ");
    for (const { consumer, route, destination } of await admin.pausedParts())
      if ((consumer ?? destination) === name)
        states[route === undefined ? "destination" : "route"] = "paused";
    if ((await admin.consumers()).some((one) => one.consumer === name && one.state === "paused"))
      states["consumer"] = "paused";
    if ((await admin.status()).some((one) => one.destination === name && one.pausedForMs !== undefined))
      states["destination"] = "backing off";
    for (const { consumer, route, state } of await admin.schedules())
      if (consumer === name) states[route] = state;
    return states;
  }
}
