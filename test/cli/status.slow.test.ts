import assert from "node:assert/strict";
import { test } from "node:test";
import { PermanentError } from "../../src/errors.ts";
import { processIo, type Io } from "../../src/cli/io.ts";
import { showLive } from "../../src/cli/output/live-page.ts";
import { runProgram } from "../../src/cli/program.ts";
import { redactFor } from "../../src/cli/output/redact.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { consumer } from "../operate/quarantine/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { objects, testDesk, type TestDesk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

/** 30 applied, 10 duplicates, and one in quarantine. */
async function consume({ store }: TestDesk): Promise<void> {
  const inbox = new TestRoute({ store, consumer, logger: keepLog().logger });
  const messages = Array.from({ length: 31 }, (_, i) => ({ producer: "shop", id: `m-${i}`, payload: "x" }));
  const run = (list: typeof messages): Promise<unknown> =>
    inbox.run(listSource(list), ({ id }) => {
      if (id === "m-30") throw new PermanentError("no");
    }).finished;
  await run(messages);
  await run(messages.slice(0, 10));
}

for (const command of ["status", "doctor"])
  test(`${command} says who has locked the ledger, and goes on afterwards`, async (t) => {
    const desk = await testDesk(t);
    await consume(desk);
    const holder = await desk.pool.connect();
    onTestEnd(t, () => holder.release(true));
    await holder.query(`begin; lock ${desk.schema}.message`);
    const said: string[] = [];
    const code = await runProgram([command, "--schema", desk.schema], {
      ...processIo(redactFor(desk.env)),
      env: desk.env,
      print: () => undefined,
      say(line) {
        if (said.push(line) === 1) void holder.query("rollback");
      },
    });
    assert.match(said[0]!, /message\w* is locked by server process \d+/);
    assert.notEqual(code, 1);
  });

test("status shows what consumers did in the last minutes, and the size of the tables", async (t) => {
  const desk = await testDesk(t);
  await consume(desk);
  const { stdout, code } = await desk.inbox("status");
  assert.equal(code, 3);
  assert.match(stdout, /last 5 minutes[^]*accounting +30 +[\d.]+ +10 +0 +0 +1\n/);
  assert.match(stdout, /^disk +ledger .*\n\d+\.\d [kM]B +\d+\.\d kB /m);
  // A week with 70,000 ids a day, as the statistics of the server and the tally tell it.
  await desk.pool.query("update pg_class set reltuples = 490000 where oid = 'message'::regclass");
  await desk.pool.query(
    "insert into tally select now() - i * interval '23 hours', $1, 'shop', 'applied', 70000 from generate_series(1, 7) i",
    [consumer],
  );
  const { stderr } = await desk.inbox("status");
  assert.match(stderr, /^The ledger grows by \d+\.\d kB a day, to \d+\.\d kB\.$/m);
  const last = objects((await desk.inbox("status", "--json")).stdout).at(-1) as {
    activity: Record<string, unknown>[];
  };
  const { perSecond, ...counts } = last.activity[0]!;
  assert.ok(Number(perSecond) > 0);
  assert.deepEqual(counts, { consumer, applied: 30, duplicates: 10, stored: 0, failed: 0, quarantined: 1 });
});

test("status --watch draws over the last page, and Ctrl-C gives the terminal back", async (t) => {
  const desk = await testDesk(t);
  await consume(desk);
  let written = "";
  let pages = 0;
  const stdout = {
    isTTY: true,
    write(text: string) {
      written += text;
      // Someone presses Ctrl-C while the third page is shown.
      if (text.includes("\x1b[H") && ++pages === 3) process.emit("SIGINT");
      return true;
    },
  } as unknown as NodeJS.WriteStream;
  const { env, schema } = desk;
  const io = processIo(redactFor(env), { env, stdin: process.stdin, stdout, stderr: process.stderr });
  assert.equal(await runProgram(["status", "--watch", "--schema", schema], io), 0);
  const [before = "", live = "", after = ""] = written.split(/\x1b\[\?1049[hl]/);
  assert.equal(before, "");
  assert.equal(live.match(/accounting/g)!.length % 3, 0);
  assert.ok(live.endsWith("\x1b[?25h"), "the cursor is back");
  assert.doesNotMatch(after, /\x1b/);
  assert.match(after, /accounting/);
  assert.equal((await desk.inbox("status", "--watch")).code, 2, "without a terminal");
});

test("status --watch says that its numbers are old while the server hangs", async () => {
  let answer: (text: string) => void = assert.fail;
  const answers = [Promise.resolve("first"), new Promise<string>((resolve) => (answer = resolve))];
  const pages: string[] = [];
  const page = (text: string | undefined): void => {
    pages.push(text ?? "");
    if (text?.includes("This is old: PostgreSQL does not answer.")) answer("second");
    if (text?.endsWith("second")) process.emit("SIGINT");
  };
  const io = { page, print: () => undefined, status: () => undefined } as unknown as Io;
  await showLive(io, () => answers.shift()!);
  assert.match(pages[1]!, /This is old.*\n\nfirst$/);
  assert.match(pages[2]!, /^Every two seconds, until Ctrl-C\.\n\nsecond$/);
});
