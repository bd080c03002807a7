import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { operations } from "./operations.ts";
import { citusUrl as url, onCluster, openPlace, type Place } from "./place.ts";
import { commitsOfAccounts, recordRemoteCommands } from "./remote-commands.ts";

async function compareOperations(t: TestContext, place: Place): Promise<void> {
  const plain = await openPlace(t, { url });
  for (const [name, operation] of Object.entries(operations))
    await t.test(name, async () => assert.deepEqual(await operation(place), await operation(plain)));
}

test("every operation works in a distributed schema, and needs no other worker", onCluster, async (t) => {
  const { config, commands } = recordRemoteCommands();
  const place = await openPlace(t, { url, distributed: "schema", ...config });
  // Citus falls back on its first worker, so the schema must be on another one.
  const [home] = await place.column(
    "select nodename || ':' || nodeport from pg_dist_node where groupid <> 0 order by nodename desc, nodeport desc",
  );
  await place.pool.query(
    `select citus_schema_move($1, n.nodename, n.nodeport, 'block_writes') from pg_dist_node n, citus_shards s
      where n.nodename || ':' || n.nodeport = $2 and s.table_name = 'message'::regclass and s.nodename || ':' || s.nodeport <> $2`,
    [place.schema, home],
  );
  commands.length = 0;
  await compareOperations(t, place);
  // A rotation renames tables, which every server must learn.
  const far = commands.filter(
    ({ server, text, where }) =>
      server !== home && !/^(?:BEGIN|PREPARE|COMMIT)/.test(text) && !where.includes("rotate("),
  );
  assert.deepEqual(
    far.map(({ text, where }) => `${text} ${where}`),
    [],
  );
});

test(
  "every operation works beside distributed tables, and commits with them in two phases",
  onCluster,
  async (t) => {
    const { config, commands } = recordRemoteCommands();
    await compareOperations(t, await openPlace(t, { url, distributed: "accounts", ...config }));
    assert.deepEqual(commitsOfAccounts(commands), ["PREPARE"]);
  },
);
