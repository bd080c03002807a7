import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../../scripts/bundle.ts";
import { hasCode } from "../../src/errors.ts";
import { inTransaction, testOutbox } from "../outbox/support.ts";
import { buildReleased } from "../releases/build-release.ts";
import { lastRelease } from "../releases/releases.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testRandom } from "../support/seed.ts";
import { effect, until } from "./support.ts";

/** `CANCEL_RACES=10000` runs more. */
const races = Number(process.env["CANCEL_RACES"] ?? 1_200);
const [lanes, atOnce] = [3, 10];
const files = ["src/index.ts"];

test(
  "no effect is both cancelled and delivered, beside relays of two releases that are frozen and killed",
  { timeout: 900_000 },
  async (t) => {
    const { pool, url, schema, outbox, commit, waiting } = await testOutbox(t);
    const random = testRandom();
    const directory = mkdtempSync(join(tmpdir(), "inbox-races-"));
    onTestEnd(t, () => rmSync(directory, { recursive: true }));
    const log = join(directory, "arrived");
    writeFileSync(log, "");
    const program = await bundle(join(import.meta.dirname, "racing-relay.ts"));
    const code = files.map((file) => `export * from "../../${file}";`).join("\n");
    const libraries = [
      await bundle({ name: "today", directory: import.meta.dirname, code }),
      await buildReleased(lastRelease, files),
    ];
    async function start(at: number): Promise<ChildProcess> {
      const child = fork(program, [libraries[at]!, url, schema, log], { execArgv: [] });
      onTestEnd(t, () => void child.kill("SIGKILL"));
      await once(child, "message");
      return child;
    }
    const relays = await Promise.all([start(0), start(1)]);

    const answers = new Map<string, string>();
    let begun = 0;
    async function change(id: string): Promise<string> {
      const [choice, level] = [
        random.whole(0, 99),
        random.chance(0.2) ? "repeatable read" : "read committed",
      ];
      return inTransaction(
        pool,
        async (tx) => {
          if (choice < 15) return `replace: ${await outbox.replace(tx, effect(id, { payload: "new" }))}`;
          const answer = await outbox.cancel(tx, { destination: "there", id });
          if (choice < 25) throw new Error("rolled back");
          return answer;
        },
        `begin isolation level ${level}`,
      ).catch((error: Error) => {
        if (error.message === "rolled back" || hasCode(error, "40001")) return "rolled back";
        throw error;
      });
    }
    async function race(): Promise<void> {
      while (begun < races) {
        const ids = Array.from({ length: atOnce }, () => String(begun++));
        const key = (): string | undefined => (random.chance(0.5) ? undefined : String(random.whole(1, 200)));
        await commit((tx) =>
          outbox.sendAll(
            tx,
            ids.map((id) => effect(id, { payload: "old", key: key() })),
          ),
        );
        await sleep(random.whole(0, 20));
        for (const id of ids) answers.set(id, await change(id));
      }
    }
    let faults = 0;
    async function disturb(): Promise<void> {
      for (; begun < races; faults++) {
        await sleep(random.whole(500, 1_000));
        const at = faults % 2;
        relays[at]!.kill(faults % 4 < 2 ? "SIGSTOP" : "SIGKILL");
        if (faults % 4 >= 2) relays[at] = await start(at);
        else await sleep(1_300).then(() => relays[at]!.kill("SIGCONT"));
      }
    }
    await Promise.all([disturb(), ...Array.from({ length: lanes }, race)]);
    await until(waiting, ({ length }) => length === 0);

    const lines = readFileSync(log, "utf8")
      .trim()
      .split("\n")
      .map((line) => line.split(" "));
    const arrivals = Map.groupBy(lines, ([id]) => id);
    /** The bodies that may arrive after each answer. */
    const rightBodies: Record<string, readonly string[]> = {
      cancelled: [""],
      "may-have-been-sent": ["", "old"],
      "replace: replaced": ["new"],
    };
    const wrong = [...answers].filter(([id, answer]) => {
      const bodies = [...new Set(arrivals.get(id)?.map(([, body]) => body))].join();
      return !(rightBodies[answer] ?? ["old"]).includes(bodies);
    });
    const counts = Object.fromEntries(
      [...Map.groupBy(answers.values(), String)].map(([answer, all]) => [answer, all.length]),
    );
    console.log(
      `${answers.size} races, ${faults} freezes and kills, ${wrong.length} wrong: ${JSON.stringify(counts)}`,
    );
    assert.deepEqual(wrong, []);
    for (const answer of ["cancelled", "already-sent", "may-have-been-sent"])
      assert.ok(counts[answer]! > 0, answer);
  },
);
