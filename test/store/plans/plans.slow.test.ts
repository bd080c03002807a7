import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import { mayKeepPlan } from "../../../src/store/drivers/kept-plans.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { operations } from "../citus/operations.ts";
import { openPlace } from "../citus/place.ts";
import { burstOperations } from "./burst-operations.ts";
import { fill, filledTables, unknownTables } from "./fill.ts";
import { reportingPlans, runIn, type Notice, type Run } from "./recorded-plans.ts";
import { indexesOf, scansThatReadTooMuch, scansWithoutBound } from "./wasteful-scans.ts";

/** The statements that are not judged. All others are, also those of a new file or function. */
const exempt = [
  // These run only when someone asks.
  /^(?:doctor|explain|reconcile|rekey|replay)\//,
  /^history\/(?:coverage|destination-history|encoded-forms|find-history|lacks-effects)\.ts/,
  /^quarantine\/(?:decide|decision|entry-source|may-have-arrived|fate|find-entry|group-history|list-quarantine|open-groups|purge|quarantine-filter|repair|selection|settle-entry|unanswered)\.ts/,
  /^queue\/(?:by-key|count-behind|lifetimes|list-waiting|next-waiting|queue-status|read-bodies|route-status|scan-waiting)\.ts/,
  /^retention\/(?:erase|erase-found|erase-rows|lock-chain|requested-with|find-effects|stored-effects|find-to-erase|kept-by|waiting-timers|measure-ledger|set-window)\.ts/,
  // These read all rows on purpose: after the clock went back, after a restore, to begin a new generation, and for a new producer.
  /^(?:follow_clock|raise_sequences|rotate|sort_effects)\(/,
  // These run once for a route: at its first start, and when it has changed.
  /^ledger\/route-identities\.ts/,
  // This lists all pauses, from an index that has nothing else. It runs for people, and when something looks stuck.
  /^queue\/part-pauses\.ts/,
  // These find what a release before 0.4.0 has stored or taken.
  /^queue\/former-release\.ts|^hand_of\(\) line 8$/,
  /^(?:effects\/(?:cancel-many|effect-results|list-scheduled)|ledger-figures|sources\/retire-source)\.ts/,
];

/** These operations change or show every row, so they run only on the empty tables. */
const ofAllRows = [
  "search what waits",
  "cancel by a filter",
  "list quarantine",
  "find routes",
  "decide about many entries",
  "explain",
  "list and search the history",
  "replay",
  "replay what is stored",
  "erase messages",
  "find",
  "status",
  "console",
  "doctor",
  "delete old ids",
  "purge",
  "rekey",
  "rotate the ledger",
];

// A vacuum leaves the empty pages of a table if it cannot lock it. The planner then expects no rows however many pages there are.
for (const [driver, truncate] of [
  ["pg", true],
  ["postgres.js", false],
] as const)
  test(
    `${driver}: no statement reads a full table with a plan for an empty one ${truncate ? "without" : "with"} pages`,
    { timeout: 600_000 },
    async (t) => {
      const { url } = await ownServer(t, { autovacuum: "off" });
      let schema = "";
      let judge: ((run: Run) => readonly string[]) | undefined;
      const faults = new Set<string>();
      const ran = new Set<string>();
      function onnotice(notice: Notice): void {
        const run = judge && runIn(notice, schema);
        if (run === undefined || exempt.some((pattern) => pattern.test(run.where))) return;
        ran.add(run.where);
        for (const scan of judge!(run)) faults.add(`${run.where}: ${scan}`);
      }
      class Client extends pg.Client {
        constructor(config?: pg.ClientConfig) {
          super(config);
          this.on("notice", onnotice);
        }
      }
      function storeOn(searchPath: string): postgresJs.Sql {
        const sql = postgresJs(url, { connection: { ...reportingPlans, search_path: searchPath }, onnotice });
        onTestEnd(t, () => sql.end());
        return sql;
      }
      const options = Object.entries(reportingPlans).map(([name, value]) => `-c ${name}=${value}`);
      const place = await openPlace(t, {
        url,
        Client,
        options: options.join(" "),
        idleTimeoutMillis: 0,
        ...(driver === "postgres.js" && { storeOn }),
      });
      ({ schema } = place);
      const plain = await testPool(t, { url, schema });
      const all = (await place.column(
        "select tablename::text from pg_tables where schemaname = current_schema()",
      )) as string[];
      const tables = all.filter((name) => name !== "account");
      assert.deepEqual(unknownTables(tables), [], "Add these to fill.ts, or to smallTables.");
      const indexes = await indexesOf(plain);

      // Not `truncate`, which would end all plans.
      const empty = () =>
        plain.query(`
        ${tables
          .filter((name) => !["migration", "retention_guard", "housekeeping"].includes(name))
          .map((name) => `delete from ${name};`)
          .join("")}
        update housekeeping set finished_at = null, worker_id = null, leased_until = '-infinity';
        update retention_guard set mark = 0, closed_at = null;
        select setval('generation', 1, false), setval('horizon_mark', 0, false)`);
      async function play(left: readonly string[]): Promise<void> {
        for (const [name, operation] of Object.entries(operations))
          if (!left.includes(name)) await operation(place);
      }

      for (const name of filledTables) await plain.query(`alter table ${name} set unlogged`);
      await fill(plain, 10);
      await empty();
      await plain.query(`vacuum (analyze, truncate ${truncate}) ${tables.join()}`);
      // A statement that is planned each time may read a table whole while it is small.
      judge = ({ where, text, plan }) =>
        where.includes("()") || mayKeepPlan(text.replaceAll("inbox.", '"inbox".'))
          ? scansWithoutBound(plan, indexes)
          : [];
      await play([]);
      await empty();
      for (const operation of Object.values(burstOperations)) await operation(place);

      judge = undefined;
      await empty();
      await fill(plain, 100_000);
      ran.clear();
      judge = ({ plan }) => [...scansThatReadTooMuch(plan), ...scansWithoutBound(plan, indexes)];
      await play(ofAllRows);
      for (const operation of Object.values(burstOperations)) await operation(place);

      assert.deepEqual([...faults].sort(), []);
      for (const name of [
        "claim_one",
        "hold",
        "finish",
        "settle",
        "take_spread",
        "pass_over",
        "take_effects_spread",
        "retention/old-effects.ts",
      ])
        assert.ok(
          [...ran].some((where) => where.startsWith(name)),
          `The server reported no plan of ${name}.`,
        );
    },
  );
