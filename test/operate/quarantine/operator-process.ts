// A person who decides, a broker that delivers again, or a worker, in a process of its own. Reads a line of JSON, says READY,
// and begins with the next line.
import { createInterface } from "node:readline";
import pg from "pg";
import { createAdmin, postgres, type HandlerTx, type Message } from "../../../src/index.ts";
import { ping } from "../../../src/store/ping.ts";
import { TestRoute } from "../../support/route.ts";

interface Task {
  readonly url: string;
  readonly schema: string;
  readonly by: string;
  /** `redeliver`: delivers each message again and again until stdin ends. `work`: handles what waits until then. */
  readonly kind: "retry" | "repair" | "redeliver" | "work";
  readonly entries: readonly string[];
  readonly messages: readonly string[];
}

const handler = async ({ id }: Message, { tx }: { readonly tx: HandlerTx }): Promise<void> => {
  await tx.query("insert into applied (message_id) values ($1)", [id]);
};

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const task = JSON.parse(String((await lines.next()).value)) as Task;
const { schema, by, kind, entries, messages } = task;
const pool = new pg.Pool({
  connectionString: task.url,
  pipeline: true,
  max: 6,
  options: `-c search_path=${schema},public`,
});
const store = postgres(pool, { schema });
const inbox = new TestRoute({ store, consumer: "accounting", formerNames: [""] });
const admin = createAdmin({ store });
const counts: Record<string, number> = {};
const count = (name: string): void => void (counts[name] = (counts[name] ?? 0) + 1);
const redeliver = async (id: string): Promise<void> =>
  count((await inbox.process({ producer: "shop", id, payload: `{"id":"${id}"}` }, handler)).outcome);

await ping(store);
// However slow this process is, one redelivery comes before all decisions, and one after all work.
if (kind === "redeliver") await redeliver(messages[0]!);
console.log("READY");
await lines.next();

let over = false;
const ended = lines.next().then(() => (over = true));

if (kind === "work") {
  await using work = inbox.work(handler);
  await ended;
  await work.stop();
} else if (kind === "redeliver") {
  do {
    for (const id of messages) await redeliver(id);
  } while (!over);
  await redeliver(messages[0]!);
} else {
  for (const id of entries) {
    const decider = { by, why: "at the same time" };
    await (
      kind === "retry"
        ? admin.decide("retry", id, decider)
        : admin.repair(id, { payload: '{"repaired":true}' }, decider)
    ).then(
      () => count("decided"),
      (error: unknown) => count(String((error as { code?: string }).code ?? error)),
    );
  }
}
console.log(JSON.stringify(counts));
await pool.end();
process.exit(0);
