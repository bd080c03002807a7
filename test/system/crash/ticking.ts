import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { defineConsumer } from "../../../src/index.ts";

/** It has no unique key, so that a second commit can be seen. */
export const table = "create table run (n serial, time float8, seen int, began float8, ended float8)";

/** A committed run of the handler. */
export interface Run {
  /** The time of its tick. */
  readonly time: number;
  /** How many runs the handler saw when it began. */
  readonly seen: number;
  readonly began: number;
  readonly ended: number;
}

/** Milliseconds on a clock that all processes of this machine share. */
const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** A consumer with a tick for each second. Its handler takes a moment, so that kills hit it. */
export const ticking = (url: string, onBegin: () => unknown) =>
  defineConsumer({
    name: "clock",
    pool: () => new pg.Pool({ connectionString: url, max: 4 }).on("error", () => undefined),
    workerLeaseMs: 2_000,
    routes: {
      second: {
        schedule: "* * * * * *",
        async handler({ time }, { tx }) {
          const began = now();
          onBegin();
          const { rowCount: seen } = await tx.query("select from run");
          await sleep(20);
          const values = [time!.getTime(), seen, began, now()];
          await tx.query("insert into run (time, seen, began, ended) values ($1, $2, $3, $4)", values);
        },
      },
    },
  });
