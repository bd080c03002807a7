// A consumer process that dies where its plan says.
import pg from "pg";
import { brokerSource } from "../../../examples/demo/broker-source.ts";
import { PermanentError, receiveMessage, sql } from "../../../src/index.ts";
import type { BatchHandler, BuiltStatement, Message, MessageHandler } from "../../../src/index.ts";
import { subscribe } from "../../../src/observe/events.ts";
import { startDeclared } from "../../support/start-declared.ts";
import { killServer, watchPoints } from "./watch-points.ts";
import { transactionsOf, type Body, type Form, type Plan, type Point, type Told } from "./plan.ts";

const plan = JSON.parse(process.argv[2]!) as Plan;
const pool = new pg.Pool({
  connectionString: plan.url,
  application_name: plan.schema,
  options: `-c search_path=${plan.schema},public`,
  pipeline: true,
  max: (plan.inbox?.lanes ?? 4) + 2,
});
const backends = new Set<number>();
pool.on("connect", (client) => backends.add((client as unknown as { processID: number }).processID));
pool.on("error", () => undefined);

// The test has ended.
process.once("disconnect", () => process.exit());

const tell = (told: Told): void => void process.send?.(told);

function die(by: NonNullable<Plan["die"]>["by"]): void {
  if (typeof by === "number") {
    killServer(by, [...backends]);
    tell({ serverKilled: true });
  } else if (by === "abort") process.abort();
  else process.kill(process.pid, by);
}

subscribe("outcome", ({ message, outcome }) => tell({ outcome, id: message?.id }));
let dead = plan.die === undefined;
function reached(point: Point): void {
  if (dead || plan.die?.at !== point) return;
  dead = true;
  die(plan.die.by);
}
watchPoints(pool, reached);

/** Called by handlers between their two statements, or before they answer. */
function inHandler({ id }: Message): void {
  if (plan.poison !== undefined && id.startsWith(plan.poison.id)) die(plan.poison.by);
  reached("handler");
}

let failedOnce = false;
function failIfAsked({ fail }: Body): void {
  if (fail === "permanent") throw new PermanentError("The message says so.");
  if (fail !== "once" || failedOnce) return;
  failedOnce = true;
  throw new Error("The message fails once.");
}

const bodyOf = (message: Message): Body => message.json() as Body;
const record = (message: Message): BuiltStatement =>
  sql`insert into applied (message_id) values (${message.id})`;
const add = (message: Message): BuiltStatement =>
  sql`update account set balance = balance + ${bodyOf(message).amount} where id = 1`.expecting(1);

const forms: Record<Form, MessageHandler | BatchHandler> = {
  tx: async (message, { tx }) => {
    await tx.query(record(message));
    inHandler(message);
    failIfAsked(bodyOf(message));
    await tx.query(add(message));
  },
  statements: (message) => {
    inHandler(message);
    failIfAsked(bodyOf(message));
    return [record(message), add(message)];
  },
  batch: {
    async handleBatch(messages, { tx }) {
      await tx.query("insert into applied (message_id) select unnest($1::text[])", [
        messages.map(({ id }) => id),
      ]);
      for (const message of messages) inHandler(message);
      for (const message of messages) failIfAsked(bodyOf(message));
      const amount = messages.reduce((sum, message) => sum + bodyOf(message).amount, 0);
      await tx.query("update account set balance = balance + $1 where id = 1", [amount]);
    },
  },
};

const source = brokerSource((body) => {
  const { id, key } = JSON.parse(body) as Body;
  return receiveMessage({ producer: "payments", id, key, payload: body });
});
const started = await startDeclared({
  pool,
  schema: plan.schema,
  name: "accounting",
  source: plan.mode === "work" ? undefined : source,
  handler: forms[plan.form],
  options: { retry: { delayMs: 10 }, ...transactionsOf(plan.form), ...plan.inbox },
  run: plan.mode === "work" ? { ...plan.run } : { ...plan.run, mode: plan.mode },
});
if (plan.stopsAtSigterm === true) process.once("SIGTERM", () => void started.stop());
await started.finished;
await pool.end();
