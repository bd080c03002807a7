import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { listScheduled } from "../../../src/store/effects/list-scheduled.ts";
import { refuseBelowHistory } from "../../../src/store/history/old-history.ts";
import { nextWaiting } from "../../../src/store/queue/next-waiting.ts";
import { storedSources } from "../../../src/store/queue/stored-sources.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { openPlace } from "../citus/place.ts";
import { fill, filledTables } from "./fill.ts";
import { reportingPlans, runIn, type Notice } from "./recorded-plans.ts";
import { indexesOf, scansWithoutBound } from "./wasteful-scans.ts";

// A session remembers the depth of an index until it next uses it. So an index that has grown can look as cheap as an empty one.
// A tablespace with a lower page cost has the same effect on the planner, and has it in every session.
test("no statement reads all of an index that looks cheaper than the right one", async (t) => {
  const { url } = await ownServer(t, { autovacuum: "off", allow_in_place_tablespaces: "on" });
  const notices: Notice[] = [];
  class Client extends pg.Client {
    constructor(config?: pg.ClientConfig) {
      super(config);
      this.on("notice", (notice) => notices.push(notice));
    }
  }
  const options = Object.entries(reportingPlans).map(([name, value]) => `-c ${name}=${value}`);
  const { schema, store } = await openPlace(t, { url, Client, options: options.join(" ") });
  const plain = await testPool(t, { url, schema });
  await fill(plain, 10);
  await plain.query(filledTables.map((name) => `delete from ${name}`).join(";"));
  await plain.query(`vacuum (analyze, truncate false) ${filledTables.join()}`);
  await fill(plain, 2000);
  await plain.query("create tablespace cheap location '' with (random_page_cost = 3.75)");
  for (const name of ["inbox_history_pkey", "quarantine_open", "waiting_pkey"])
    await plain.query(`alter index ${name} set tablespace cheap`);

  await refuseBelowHistory(store, "accounting", 1000);
  await storedSources(store, "accounting");
  await nextWaiting(store, { consumer: "accounting" }, 10);
  await nextWaiting(store, { consumer: "accounting", route: "payments" }, 10);
  await listScheduled(store, "mail", { limit: 10 });

  const indexes = await indexesOf(plain);
  const files = [
    "history/old-history.ts",
    "queue/stored-sources.ts",
    "queue/next-waiting.ts",
    "effects/list-scheduled.ts",
  ];
  const runs = notices
    .flatMap((notice) => runIn(notice, schema) ?? [])
    .filter(({ where }) => files.includes(where));
  assert.deepEqual(new Set(runs.map(({ where }) => where)), new Set(files));
  assert.deepEqual(
    runs.flatMap(({ where, plan }) => scansWithoutBound(plan, indexes).map((scan) => `${where}: ${scan}`)),
    [],
  );
});
