import assert from "node:assert/strict";
import { test } from "node:test";
import { ignore } from "../../src/errors.ts";
import { faultProxy, type FaultProxy } from "../support/fault-proxy.ts";
import { message } from "../inbox/support.ts";
import { testOrm } from "./test-orm.ts";

// These take the connection from their own pool. They also send COMMIT.
for (const name of ["Prisma", "Prisma 8", "TypeORM", "Sequelize", "MikroORM"] as const) {
  test(`${name}: if its connection is lost, the next delivery shows what was committed`, async (t) => {
    let proxy!: FaultProxy;
    const { inbox, add, balance } = await testOrm(t, name, async (url) => {
      const server = new URL(url);
      proxy = await faultProxy(t, { host: server.hostname, port: Number(server.port) });
      server.port = String(proxy.port);
      return server.href;
    });
    let calls = 0;
    const deliver = async (id: string, fault: (db: unknown) => unknown = ignore) => {
      const { outcome, error, attempts } = await inbox.process(message(id), async (_message, { db }) => {
        calls++;
        await add(db, "a");
        await fault(db);
      });
      return [outcome, (error as { code?: string } | undefined)?.code, attempts];
    };
    const cutAndGoOn = (db: unknown): Promise<unknown> => {
      proxy.cutAll();
      return add(db, "a");
    };
    const commit = name === "MikroORM" ? "commit" : "COMMIT";
    // None of these counts as a failure of the message.
    const unknown = ["failed", "commit-unknown", undefined];
    assert.deepEqual(await deliver("m1", () => proxy.dropReplyTo(commit)), unknown);
    assert.deepEqual(await deliver("m1"), ["duplicate", undefined, undefined]);
    assert.deepEqual([calls, await balance()], [1, 1]);

    assert.deepEqual(await deliver("m2", () => proxy.cutBefore(commit)), unknown);
    assert.deepEqual(await deliver("m3", cutAndGoOn), ["failed", "connection-lost", undefined]);
    assert.equal(await balance(), 1);
    for (const id of ["m2", "m3"]) assert.deepEqual(await deliver(id), ["applied", undefined, undefined]);
    assert.equal(await balance(), 3);
  });
}
