import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { testInbox, usualOptions, type TestInbox } from "../../inbox/support.ts";
import { defineConsumer, type ConsumerChanges, type RouteIdentity } from "../../../src/index.ts";
import {
  planReplay,
  projection,
  replay,
  replayFile,
  type ForSource,
  type Replay,
  type ReplayHandler,
  type ReplayPlan,
  type ReplayPolicy,
  type ReplaySource,
  type RouteReplayOptions,
  type RouteReplayPlanOptions,
} from "../../../src/replay.ts";
import type { Format } from "../../../src/message/formats/format.ts";
import { json } from "../../../src/message/formats/json.ts";
import type { MessageInput } from "../../../src/message/message.ts";
import { keepLog } from "../../support/log.ts";

/** What a test may change about the consumer that it replays. */
interface Declaring {
  /** The route's format. Default: that of payments. */
  readonly format?: Format | undefined;
  readonly acceptChangeFrom?: RouteIdentity | undefined;
  readonly changes?: ConsumerChanges | undefined;
}

type Given<Options> = Partial<Options> & Pick<RouteReplayOptions, "policy" | "source"> & Declaring;

export interface TestReplay extends TestInbox {
  /** Writes lines, and returns them as a replay's source. */
  readonly lines: (name: string, messages: readonly Payment[]) => (route: ForSource) => ReplaySource;
  readonly path: (name: string) => string;
  /** Replays the route `events` of the policy's original consumer. */
  readonly replay: (options: Given<RouteReplayOptions>) => Replay;
  readonly plan: (options: Given<RouteReplayPlanOptions>) => Promise<ReplayPlan>;
  /** A column of a table, by its name. */
  readonly column: <Value>(sql: string) => Promise<readonly Value[]>;
}

export interface Payment {
  readonly id: string;
  readonly account: string;
  readonly amount: number;
}

export const payments = (count: number, from = 0): readonly Payment[] =>
  Array.from({ length: count }, (_, at) => ({
    id: `p-${from + at}`,
    account: `a${(from + at) % 7}`,
    amount: (from + at) % 11,
  }));

export const lineOf = (payment: Payment): string => JSON.stringify(payment);

/** As the lines' source makes them. */
export const messageOf = (payment: Payment): MessageInput => ({
  producer: "shop",
  id: payment.id,
  payload: lineOf(payment),
  key: payment.account,
});

const unsent = (): never => assert.fail("A replay only stores effects.");

export const why = { by: "ann", why: "the sums were wrong" };

/** An inbox of the consumer `accounting`, and replays over the same tables. */
export async function testReplay(t: Scope): Promise<TestReplay> {
  const inbox = await testInbox(t);
  const { pool, schema } = inbox;
  await pool.query("create table done (consumer text, message_id text)");
  const directory = mkdtempSync(join(tmpdir(), "inbox-replay-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const path = (name: string): string => join(directory, name);
  function routeOf(
    name: string,
    handler: ReplayHandler,
    { format = paymentFormat, acceptChangeFrom, changes }: Declaring,
  ) {
    const { retry, maxTransactionMs } = usualOptions;
    const consumer = defineConsumer({
      name,
      pool,
      schema,
      retry,
      maxTransactionMs,
      logger: keepLog().logger,
      destinations: { mail: unsent, audit: unsent },
      routes: { events: { format, acceptChangeFrom, handler: handler as () => undefined } },
    }).with(changes ?? {});
    onTestEnd(t, () => consumer.close());
    return { consumer, route: "events" as const };
  }
  return {
    ...inbox,
    path,
    lines(name, messages) {
      writeFileSync(path(name), messages.map((one) => `${lineOf(one)}\n`).join(""));
      return fileOf(path(name));
    },
    replay({ format, acceptChangeFrom, changes, handler, ...options }) {
      const own = handler ?? record(String(options.policy?.kind));
      const { name, isOriginal } = declaredFor(options.policy);
      const route = routeOf(name, own, { format, acceptChangeFrom, changes });
      return replay({ ...route, handler: isOriginal ? own : undefined, ...why, ...options });
    },
    plan({ format, changes, ...options }) {
      return planReplay({
        ...routeOf(declaredFor(options.policy).name, () => undefined, { format, changes }),
        ...options,
      });
    },
    async column(sql) {
      const { rows } = await pool.query({ text: sql, rowMode: "array" });
      return (rows as unknown[][]).map(([value]) => value) as never;
    },
  };
}

/** The first version of a projection has no original, so it is declared itself. */
function declaredFor(policy: ReplayPolicy | undefined): { name: string; isOriginal: boolean } {
  if (policy?.kind !== "projection" || policy.of !== undefined)
    return { name: policy?.of ?? "accounting", isOriginal: true };
  return { name: projection(policy.name, Math.max(1, policy.version - 1)), isOriginal: policy.version > 1 };
}

export const paymentFormat: Format = json({ idPath: "/id", producer: "shop", keyPath: "/account" });

export const fileOf =
  (from: string) =>
  (route: ForSource): ReplaySource =>
    replayFile({ ...route, from });

/** Writes one row a call. */
export const record =
  (consumer: string): ReplayHandler =>
  async ({ id }, { tx }) => {
    await tx.query("insert into done (consumer, message_id) values ($1, $2)", [consumer, id]);
  };

/** How many effects wait to be sent. */
export async function effects(pool: TestInbox["pool"]): Promise<number> {
  const { rows } = await pool.query<{ n: number }>(
    "select ((select count(*) from waiting where starts_with(queue, '>')) + (select coalesce(sum(size), 0) from effect_bundle))::int as n",
  );
  return rows[0]!.n;
}
