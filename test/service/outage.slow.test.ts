import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import pg from "pg";
import { defineConsumer, formats, migrate, sent, subscribe } from "../../src/index.ts";
import type { MessageHandler, Source } from "../../src/index.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { faultProxy } from "../support/fault-proxy.ts";
import { keepLog } from "../support/log.ts";
import { inboxDatabase, ownServer, testPool } from "../support/postgres.ts";
import { until } from "../support/wait.ts";

const format = formats.header({ idHeader: "id", producer: "bank" });
const sendMail: MessageHandler<unknown, void> = (_, { outbox }) =>
  void outbox.send({ destination: "mail", json: {} });

interface Place {
  readonly url: string;
  readonly schema: string | (() => string);
  readonly handler?: MessageHandler<unknown, void>;
  readonly source?: Source;
}

/** Starts a service with three routes and a relay. */
async function start(t: TestContext, name: string, { url, schema, handler = sendMail, source }: Place) {
  const { logger, logged } = keepLog();
  const events: string[] = [];
  onTestEnd(
    t,
    subscribe("store", ({ consumer, state }) => void (consumer === name && events.push(state))),
  );
  const service = await defineConsumer({
    name,
    pool: () => new pg.Pool({ connectionString: url }).on("error", () => undefined),
    schema,
    logger,
    routes: {
      hooks: { format, webhook: { path: "/hooks", verify: false, keepFailed: true }, handler },
      second: { handler, source: source && (() => source) },
      third: { handler },
    },
    destinations: { mail: () => sent() },
  }).start({ port: false, signals: false });
  onTestEnd(t, () => service.stop());
  const lines = (): readonly string[] =>
    logged.flatMap((line) => /^warn: (?:\w+: )?The database ([\w ]+)\./.exec(line)?.[1] ?? []);
  async function health(): Promise<string> {
    const response = await service.fetch(new Request("http://localhost/health"));
    assert.equal(response.status, 200);
    return ((await response.json()) as { status: string }).status;
  }
  async function post(id: string): Promise<number> {
    const request = new Request("http://localhost/hooks", { method: "POST", headers: { id }, body: "{}" });
    return (await service.fetch(request)).status;
  }
  /** Waits without traffic for the end, and checks that the outage was reported once. */
  async function endsOnce(beginning: string): Promise<void> {
    await until(
      async () => events.length > 1 && (await health()) === "ok",
      Boolean,
      () => logged,
    );
    assert.ok((await post("after")) < 300);
    assert.deepEqual(events, ["away", "back"]);
    assert.deepEqual(lines(), [beginning, "is back"]);
  }
  return { service, events, lines, health, post, endsOnce };
}

/** Refuses inserts into these tables as a full disk does, and counts the probes in the sequence `probes`. Heartbeats still work. */
const fillDisk = (schema: string, tables: readonly string[]): string => `
  create sequence ${schema}.probes;
  create function ${schema}.no_space() returns trigger language plpgsql as $$ begin
    if to_jsonb(new) ->> 'consumer' = '' then perform nextval('${schema}.probes'); end if;
    raise 'No space left on device' using errcode = '53100';
  end $$;
  ${tables.map((table) => `create trigger no_space before insert on ${schema}.${table} for each row execute function ${schema}.no_space();`).join("")}`;

describe("an outage has one beginning and one end", { concurrency: true }, () => {
  for (const kind of ["one schema", "a tenant's schema"])
    test(`a full disk in ${kind} lasts while small writes succeed, and ends without traffic`, async (t) => {
      const hasTenants = kind !== "one schema";
      const { url, schema } = hasTenants
        ? { url: (await ownServer(t)).url, schema: "acme" }
        : await inboxDatabase(t);
      const pool = await testPool(t, { url });
      if (hasTenants) for (const one of ["inbox", schema]) await migrate(pool, { schema: one });
      const name = hasTenants ? "full-tenant" : "full";
      const it = await start(t, name, { url, schema: hasTenants ? () => schema : schema });
      assert.ok((await it.post("before")) < 300);
      await pool.query(fillDisk(schema, ["message", "waiting"]));
      await it.post("during");
      await until(() => it.events.length > 0);
      await until(async () => {
        assert.equal(await it.health(), "degraded");
        return (await pool.query(`select from ${schema}.probes where is_called`)).rowCount === 1;
      });
      await pool.query(`drop function ${schema}.no_space cascade`);
      await it.endsOnce("refuses writes");
      const left = `select from ${schema}.message where consumer = '' union all select from ${schema}.waiting where queue = ''`;
      assert.equal((await pool.query(left)).rowCount, 0, "a probe leaves no row");
    });

  test("an idle service notices a read-only database, and its end", async (t) => {
    const { url } = await ownServer(t);
    const pool = await testPool(t, { url });
    await migrate(pool);
    const it = await start(t, "read-only", { url, schema: "inbox" });
    async function setReadOnly(value: boolean): Promise<void> {
      await pool.query(`alter system set default_transaction_read_only = ${value}`);
      await pool.query("select pg_reload_conf()");
    }
    await setReadOnly(true);
    await until(() => it.events.length > 0);
    for (const id of ["a", "b", "c"]) {
      assert.ok((await it.post(id)) >= 500);
      assert.equal(await it.health(), "degraded");
    }
    await setReadOnly(false);
    await it.endsOnce("refuses writes");
  });

  test("refused connections are reported once for all routes and the relay", async (t) => {
    const { url, schema } = await inboxDatabase(t);
    const through = new URL(url);
    const proxy = await faultProxy(t, { host: through.hostname, port: Number(through.port) });
    through.host = `${proxy.host}:${proxy.port}`;
    const it = await start(t, "refused", { url: through.href, schema });
    proxy.refuses = true;
    proxy.cutAll();
    await until(() => it.events.length > 0);
    assert.equal(await it.post("during"), 503);
    assert.equal(await it.health(), "degraded");
    proxy.refuses = false;
    await it.endsOnce("does not answer");
  });

  for (const [what, statements] of [
    ["a full table of its own", ["insert into own default values"]],
    ["its own read-only transaction", ["set transaction read only", "delete from own"]],
  ] as const)
    test(`a handler that meets ${what} begins none`, async (t) => {
      const { url, schema, pool } = await inboxDatabase(t);
      await pool.query(`create table own (n int); ${fillDisk(schema, ["own"])}`);
      let runs = 0;
      const it = await start(t, `own-${statements.length}`, {
        url,
        schema,
        async handler({ id }, { tx }) {
          if (id !== "bad") return;
          runs++;
          for (const text of statements) await tx.query(text.replace("own", `${schema}.own`));
        },
      });
      await it.post("bad");
      await until(() => runs >= 3);
      assert.ok((await it.post("good")) < 300);
      assert.deepEqual([it.events, it.lines(), await it.health()], [[], [], "ok"]);
    });

  test("health does not wait for a silent broker, and a late answer counts for the next check", async (t) => {
    let lag = Promise.withResolvers<number>();
    const done = async (): Promise<void> => undefined;
    const source = { name: "silent", start: done, settle: done, stop: done, close: done };
    const it = await start(t, "silent", {
      ...(await inboxDatabase(t)),
      source: { ...source, lag: () => lag.promise },
    });
    assert.equal(await it.health(), "ok");
    lag.resolve(7);
    lag = Promise.withResolvers();
    assert.partialDeepStrictEqual((await it.service.health()).runs["second"], { lag: 7 });
    lag.resolve(0);
  });
});
