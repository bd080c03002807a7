import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { test } from "node:test";
import type pg from "pg";
import { migrate } from "../../../src/index.ts";
import { driverFor } from "../../../src/store/drivers/detect.ts";
import { findSilence } from "../../../src/store/many-schemas/find-silence.ts";
import { survivesHang } from "../../inbox/many-schemas/hanging.ts";
import { addTenant, lockTenant } from "../../inbox/many-schemas/support.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { testPool } from "../../support/postgres.ts";
import { citusUrl, onCluster, recipeFor } from "./place.ts";

interface Node {
  readonly host: string;
  readonly port: number;
}

/** A proxy that can hang like a stopped server: it takes connections, and passes on nothing until it resumes. */
async function stoppable(t: Scope, node: Node): Promise<{ port: number; hang: () => () => void }> {
  const sockets = new Set<Socket>();
  let held: (() => void)[] | undefined;
  const later = (step: () => void): void => void (held === undefined ? step() : held.push(step));
  const forward = (from: Socket, to: Socket): void => {
    sockets.add(from.setNoDelay(true));
    from.on("data", (bytes) => later(() => to.write(bytes)));
    from.on("close", () => later(() => to.end())).on("error", () => undefined);
  };
  const server = createServer((client) => {
    const upstream = connect(node);
    forward(client, upstream);
    forward(upstream, client);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const resume = (): void => {
    const steps = held ?? [];
    held = undefined;
    for (const step of steps) step();
  };
  const hang = (): (() => void) => {
    held = [];
    return resume;
  };
  return { port: (server.address() as AddressInfo).port, hang };
}

/** Creates a database with Citus in it on one node. Resolves with its URL. */
async function createOn(t: Scope, { host, port }: Node, name: string): Promise<string> {
  const server = Object.assign(new URL(citusUrl), { host: `${host}:${port}` });
  const admin = await testPool(t, { url: server.href, pipeline: false });
  await admin.query(`create database ${name}`);
  onTestEnd(t, async () => {
    // Citus's maintenance daemon connects to its own database as it ends, and would wait for the lock of the drop.
    const endSessions = "select pg_terminate_backend(pid, 30000) from pg_stat_activity where datname = $1";
    await admin.query(endSessions, [name]);
    await admin.query(`drop database ${name} with (force)`);
  });
  const url = Object.assign(server, { pathname: `/${name}` }).href;
  const pool = await testPool(t, { url });
  await pool.query("create extension citus").finally(() => pool.end());
  return url;
}

async function addTenantOn(pool: pg.Pool, tenant: string, port: number): Promise<void> {
  await pool.query(
    "select citus_set_node_property(nodename, nodeport, 'shouldhaveshards', nodeport = $1) from pg_dist_node",
    [port],
  );
  await addTenant(pool, tenant);
  await pool.query("select citus_schema_distribute($1)", [`tenant_${tenant}`]);
}

// The coordinator must be on this machine, because it reaches one worker through the proxy.
test("a worker that hangs stops only its own schemas", onCluster, async (t) => {
  const cluster = await testPool(t, { url: citusUrl });
  const { rows } = await cluster.query<Node>(
    "select nodename as host, nodeport as port from pg_dist_node order by groupid",
  );
  const [coordinator, hanging, healthy] = rows as [Node, Node, Node];
  const proxy = await stoppable(t, hanging);
  const name = `test_${randomBytes(8).toString("hex")}`;
  for (const worker of [hanging, healthy]) await createOn(t, worker, name);
  const url = await createOn(t, coordinator, name);
  const pool = await testPool(t, { url, options: "-c check_function_bodies=off" });
  await pool.query("select citus_set_coordinator_host($1, $2)", [coordinator.host, coordinator.port]);
  await pool.query("select citus_add_node('127.0.0.1', $1)", [proxy.port]);
  await pool.query("select citus_add_node($1, $2)", [healthy.host, healthy.port]);
  await migrate(pool);
  await pool.query(recipeFor("inbox"));
  for (const tenant of "abc") await addTenantOn(pool, tenant, proxy.port);
  await addTenantOn(pool, "d", healthy.port);

  // A lock does not count against the other schemas of the worker.
  const unlock = await lockTenant(t, pool, "a");
  assert.deepEqual((await findSilence(driverFor(pool, {}), "tenant_a"))?.schemas, new Set(["tenant_a"]));
  await unlock();

  await survivesHang(t, {
    pool: await testPool(t, { url, max: 4 }),
    healthy: "d",
    busy: ["a", "b"],
    idle: ["c"],
    hang: () => Promise.resolve(proxy.hang()),
  });
});
