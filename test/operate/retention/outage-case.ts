import type { TestContext } from "node:test";
import { listRetention } from "../../../src/store/retention/list-retention.ts";
import { setWindow } from "../../../src/store/retention/set-window.ts";
import { listSources } from "../../../src/store/sources/list-sources.ts";
import { testInbox } from "../../inbox/support.ts";
import { cleanMessages, cleanupOf, fastPace } from "./cleanup-case.ts";

export const hour = 3_600_000;

/** An inbox with a window of an hour, and a database through which time can be made to pass. */
export async function outageCase(t: TestContext) {
  const given = await testInbox(t, { retention: "1h", limits: { progressEveryMs: 250 } });
  const { pool, store } = given;
  await setWindow(store, { consumer: "accounting" }, hour, { by: "test", why: "test" });

  /** Cleans once, and resolves with how many ids that deleted and which sources it waits for. */
  async function clean(): Promise<{ readonly deleted: number; readonly waitsFor: readonly string[] }> {
    const { deleted } = await cleanMessages(cleanupOf(store, { ...fastPace, skewMs: 60_000 }));
    const [row] = await listRetention(store, "accounting");
    return { deleted, waitsFor: row!.waitsFor };
  }

  async function shift(hours: number, columns: Readonly<Record<string, readonly string[]>>): Promise<void> {
    // One statement, so that no report of a running source comes in between.
    const sets = Object.entries(columns).map(
      ([table, names], i) =>
        `t${i} as (update ${table} set ${names.map((name) => `${name} = ${earlier(name)}`).join(", ")})`,
    );
    await pool.query(`with ${sets.join(", ")} select`, [hours]);
  }
  const past = { message: ["processed_at"], ledger_stretch: ["oldest"] };
  return {
    ...given,
    clean,
    /** So much time passes while no process runs. */
    down: (hours: number): Promise<void> =>
      shift(hours, {
        ...past,
        source: ["since", "caught_up_at", "advanced_at", "stopped"],
        worker: ["caught_up_at", "lease_until", "closed_at"],
      }),
    /** So much time has passed in which the sources ran on, with nothing to do. */
    ranOn: (hours: number): Promise<void> => shift(hours, { ...past, source: ["since", "stopped"] }),
    /** Resolves when the source has caught up, later than `after`. */
    async untilCaughtUp(after?: Date): Promise<Date> {
      for (;;) {
        const sources = (await listSources(store)).filter(({ consumer }) => consumer === "accounting");
        const source = sources.find((one) => one.source !== "");
        const at = source?.caughtUpAt;
        if (source?.state === "progressing" && at !== undefined && (after === undefined || at > after))
          return at;
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
    },
    /** Cleans until no source is stalled, however busy the machine, and resolves with how many ids that deleted. */
    async cleanAll(): Promise<number> {
      for (let total = 0; ;) {
        const before = await listRetention(store, "accounting");
        total += (await clean()).deleted;
        if (before[0]?.waitsFor.length === 0) return total;
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
    },
  };
}

const earlier = (column: string): string =>
  column === "stopped"
    ? `coalesce((select range_agg(tstzrange(lower(r) - $1 * interval '1 hour', upper(r) - $1 * interval '1 hour'))
                   from unnest(stopped) r), '{}')`
    : `${column} - $1 * interval '1 hour'`;
