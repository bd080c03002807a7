import type { TestContext } from "node:test";
import { doctor } from "../../src/doctor/doctor.ts";
import {
  createAdmin,
  defineConsumer,
  formats,
  quarantine,
  sql,
  type Consumer,
  type ConsumerDefinition,
  type Message,
} from "../../src/index.ts";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { until } from "../support/wait.ts";
import { books, quietly, shop } from "./support.ts";

export const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;
export const ann = { by: "ann", why: "a test" };

/** A consumer with the destination `remind`, and payments that come as webhooks or through `accept`. They fail as `faults` says. */
export async function billing(
  t: TestContext,
  more: Partial<ConsumerDefinition> = {},
  tenants: string[] = [],
) {
  const place = await shop(t, tenants);
  const faults = new Map<string, "fails" | "quarantine">();
  const reminders: Message[] = [];
  const pays = ({ id }: Message) => {
    if (faults.get(id) === "fails") throw new Error("The bank is away.");
    return faults.has(id)
      ? quarantine("no")
      : sql`insert into public.booking (entry) values (${`paid: ${id}`})`;
  };
  const definition = {
    ...place.options,
    retry: { delayMs: 50, maxDelayMs: 200, maxAttempts: 1_000 },
    ...more,
    routes: {
      hook: {
        format: formats.json({ producer: "bank", idPath: "/id", keyPath: "/key" }),
        webhook: { verify: false, keepFailed: true },
        handler: pays,
      },
      payments: { handler: pays },
      remind: { handler: (one, context) => (reminders.push(one), books("remind")(one, context)) },
      ...more.routes,
    },
    destinations: { remind: { route: "remind" }, ...more.destinations },
  } as ConsumerDefinition;
  const consumer = place.closing(define(definition));

  async function inTransaction<Result>(work: (tx: unknown) => Promise<Result>): Promise<Result> {
    const tx = await place.pool.connect();
    try {
      await tx.query("begin");
      const result = await work(tx);
      await tx.query("commit");
      return result;
    } finally {
      tx.release(true);
    }
  }

  const count = async (where: string) => (await place.pool.query(`select from inbox.${where}`)).rowCount!;
  return {
    ...place,
    admin: createAdmin({ store: await consumer.store("inbox") }),
    consumer,
    definition,
    /** Puts off for a day what waits for an earlier message, and counts all that rests so. */
    async restForADay() {
      const rest = "now() + interval '1 day'";
      await place.pool.query(
        `update inbox.waiting set due_at = ${rest}, put_off_until = ${rest}
          where position in (select position from inbox.waiting where due_at = put_off_until and due_at > now() for update skip locked)`,
      );
      return count("waiting where due_at = put_off_until and due_at > now() + interval '1 hour'");
    },
    faults,
    reminders,
    inTransaction,
    count,
    start: (replicas = 1) =>
      Promise.all(
        Array.from({ length: replicas }, (_, n) =>
          (n === 0 ? consumer : place.closing(define(definition))).start(quietly),
        ),
      ),
    send: (effect: Partial<EffectInput> & { id: string }) =>
      inTransaction((tx) => consumer.outbox.send(tx, { destination: "remind", json: {}, ...effect })),
    pay: async (way: "hook" | "payments", id: string, key: string) =>
      way === "payments"
        ? consumer.route(way).accept({ producer: "bank", id, key, json: {} })
        : consumer
            .route(way)
            .fetch(new Request("http://localhost/", { method: "POST", body: JSON.stringify({ id, key }) })),
    /** Resolves when a worker has seen a reminder, and has left it waiting. */
    heldBack: () =>
      until(() => count("waiting where source = 'remind' and state in ('scheduled', 'behind')")),
    finding: async (stuckAfterMs?: number) =>
      (await doctor(place.store, { stuckAfterMs })).find(({ code }) => code === "earlier-message-waits"),
  };
}
