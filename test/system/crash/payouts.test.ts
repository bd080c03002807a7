import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { test, type TestContext } from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { createAdmin, migrate, postgres } from "../../../src/index.ts";
import { Permits } from "../../../src/util/permits.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { packageSources } from "../../support/package-sources.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";

const count = 1_000;
const sellers = 20;
const opening = 1_000_000;
const ann = { by: "ann", why: "the provider's statement" };

/** Each payout has another amount, which decides what the provider does. */
const troubles = ["answers late", "pays in silence", "drops it", "refuses", "throttles"] as const;
const troubleOf = (cents: number) => (cents % 10 === 0 ? troubles[(cents / 10) % 10] : undefined);

/** A provider that pays once for each idempotency key. */
async function startProvider(t: TestContext) {
  const transfers = new Map<string, { id: string; cents: number }>();
  const server = createServer((request, response) => {
    const answer = (body: unknown): void => {
      const { cents } = body as { cents: number };
      const [key, trouble] = [String(request.headers["idempotency-key"]), troubleOf(cents)];
      if (trouble === "refuses") return void response.writeHead(422).end();
      if (trouble === "throttles") return void response.writeHead(429).end();
      if (trouble === "drops it") return;
      const isNew = !transfers.has(key);
      if (isNew) transfers.set(key, { id: `tr_${transfers.size}`, cents });
      if (trouble === "pays in silence" || (trouble === "answers late" && isNew)) return;
      response.end(JSON.stringify(transfers.get(key)));
    };
    json(request).then(answer, () => undefined);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestEnd(t, () => void server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, transfers };
}

async function startReplicas(t: TestContext, env: Record<string, string>) {
  const program = await bundle(join(import.meta.dirname, "marketplace-replica.ts"), packageSources);
  const replicas: { child: ChildProcess; port?: number }[] = [];
  async function kill(at: number): Promise<void> {
    const child = replicas[at]?.child;
    if (child?.kill("SIGKILL")) await once(child, "exit");
  }
  async function replace(at: number, release = "good"): Promise<void> {
    await kill(at);
    const child = fork(program, [release], { execArgv: [], env: { ...process.env, ...env } });
    replicas[at] = { child };
    child.once("message", (port: number) => (replicas[at] = { child, port }));
    await until(() => replicas[at]!.port !== undefined);
  }
  onTestEnd(t, async () => void (await Promise.all([0, 1].map(kill))));
  await Promise.all([replace(0), replace(1)]);
  return { replace, portOf: (turn: number) => replicas[turn % 2]!.port };
}

test("1,000 payouts each end as paid or as returned, once, and the books agree with the provider", async (t) => {
  const server = await ownServer(t);
  const pool = await testPool(t, { url: server.url, max: 3, pipeline: false });
  const rows = async <Row extends object>(text: string): Promise<Row[]> => (await pool.query<Row>(text)).rows;
  await migrate(pool);
  await pool.query(readFileSync("examples/marketplace/tables.sql", "utf8"));
  await pool.query(
    `insert into seller select n, sha256(n::text::bytea), ${opening} from generate_series(0, ${sellers - 1}) n`,
  );
  const admin = createAdmin({ store: postgres(pool) });
  const provider = await startProvider(t);
  const env = { DATABASE_URL: server.url, PROVIDER_URL: provider.url, STRIPE_SECRET: "whsec_test" };
  const { replace, portOf } = await startReplicas(t, env);

  /** The id of the payout that each caller has got with a 2xx, by its amount. */
  const confirmed = new Map<number, unknown>();
  const statuses = new Map<number, number>();
  let turn = 0;
  async function ask(cents: number): Promise<boolean> {
    const port = portOf(turn++);
    if (port === undefined) return false;
    const response = await fetch(`http://127.0.0.1:${port}/payouts`, {
      method: "POST",
      headers: { authorization: `Bearer ${cents % sellers}`, "idempotency-key": `payout-${cents}` },
      body: JSON.stringify({ cents }),
    });
    const body = await response.text();
    statuses.set(response.status, (statuses.get(response.status) ?? 0) + 1);
    if (response.ok) confirmed.set(cents, response.status === 201 && (JSON.parse(body) as { id: string }).id);
    return response.ok;
  }
  const callers = new Permits(8);
  const amounts = Array.from({ length: count }, (_, n) => n + 1);
  const asking = Promise.all(
    amounts.map((cents) => callers.with(() => until(() => ask(cents).catch(() => false)))),
  );

  async function restartPostgres(): Promise<void> {
    await server.kill();
    await server.restart();
  }
  async function badRelease(): Promise<void> {
    await Promise.all([replace(0, "bad"), replace(1, "bad")]);
    const before = statuses.get(500) ?? 0;
    // More failures for each waiting caller than a message has attempts.
    await until(() => (statuses.get(500) ?? 0) > before + 8 * 10);
    await Promise.all([replace(0), replace(1)]);
  }
  const events = [() => replace(0), restartPostgres, badRelease, () => replace(1), restartPostgres];
  for (const [at, event] of events.entries()) {
    await until(() => confirmed.size >= 150 * (at + 1));
    await event();
  }
  await asking;

  const decisions = new Map<string, number>();
  const note = (what: string) => decisions.set(what, (decisions.get(what) ?? 0) + 1);
  const paidAs = (cents: number) => provider.transfers.values().find((one) => one.cents === cents);
  type Payout = { id: string; seller: string; cents: number };
  const pending = () => rows<Payout>("select id, seller, cents from payout where state = 'pending'");

  // An operator cancels whatever the provider may yet take, while the relays try it.
  for (const { id, seller: tenant, cents } of await pending())
    if (troubleOf(cents) === "throttles" || cents % 100 === 0)
      note(await admin.cancel({ destination: "provider", producer: "marketplace", tenant, id }, ann));

  async function decide({ id, destination, messageId }: Awaited<ReturnType<typeof admin.listQuarantine>>[0]) {
    if (destination === undefined) return (note("retried result"), admin.decide("retry", id, ann));
    const { cents } = (await pool.query<Payout>("select cents from payout where id = $1", [messageId]))
      .rows[0]!;
    try {
      // The operator first tries the short way. The inbox must refuse that if the provider may have paid.
      await admin.decide("discard", id, ann);
      note("discarded");
    } catch (error) {
      assert.equal((error as { code?: string }).code, "decision-needs");
      const result = paidAs(cents);
      await admin.settle(id, result ? { arrived: true, result } : { arrived: false }, ann);
      note(result ? "arrived" : "not arrived");
    }
  }
  await until(
    async () => {
      for (const entry of await admin.listQuarantine()) await decide(entry);
      return rows("select queue, state, last_code from inbox.waiting where state <> 'discarded' limit 5");
    },
    (left) => left.length === 0,
  );
  t.diagnostic(JSON.stringify({ statuses: [...statuses], decisions: [...decisions] }));

  const payouts = await rows<Payout & { state: string; transfer: string | null }>(
    "select id, cents, state, transfer from payout order by cents",
  );
  assert.deepEqual(
    payouts,
    amounts.map((cents) => {
      const transfer = paidAs(cents)?.id ?? null;
      return { id: confirmed.get(cents), cents, state: transfer ? "paid" : "returned", transfer };
    }),
  );
  const balances = Array<number>(sellers).fill(opening);
  for (const { cents } of provider.transfers.values()) balances[cents % sellers]! -= cents;
  assert.deepEqual(
    (await rows<{ balance: number }>("select balance::int from seller order by id::int")).map(
      ({ balance }) => balance,
    ),
    balances,
  );
  for (const kind of ["cancelled", "discarded", "arrived", "not arrived"])
    assert.ok(decisions.has(kind), kind);
});
