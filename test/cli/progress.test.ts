import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import test, { type TestContext } from "node:test";
import { processIo } from "../../src/cli/io.ts";

/** The streams of a command, and a clock that only `pass` moves. */
function stage(t: TestContext, isTTY: boolean) {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  t.mock.timers.enable({ apis: ["setInterval"] });
  const [stdin, stdout, stderr] = [0, 1, 2].map(() =>
    Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY }),
  );
  const io = processIo((text) => text, { env: {}, stdin, stdout, stderr } as never);
  function pass(ms: number): string {
    for (const end = now + ms; now < end; t.mock.timers.tick(200)) now += 200;
    return String(stderr!.read() ?? "");
  }
  return { io, pass, stdin: stdin!, stdout: stdout! };
}

const clear = "\r\x1b[2K";

test("a log gets a plain line after every ten quiet seconds, and stdout gets nothing", (t) => {
  const { io, pass, stdout } = stage(t, false);
  io.status("Working");
  assert.equal(pass(9_800), "");
  assert.equal(pass(200), "Working (10 s)\n");
  io.status("5 of 9");
  assert.equal(pass(15_000), "5 of 9 (20 s)\n");
  io.say("A note.");
  assert.equal(pass(10_000), "A note.\n5 of 9 (35 s)\n");
  io.status("");
  assert.equal(pass(60_000), "");
  assert.equal(stdout.read(), null);
});

test("a terminal gets one line after a second, which gives way to data", (t) => {
  const { io, pass } = stage(t, true);
  io.status("Working");
  assert.equal(pass(800), "");
  assert.equal(pass(200), `${clear}Working (1 s)`);
  io.print("a row");
  assert.equal(pass(800), clear);
  io.status("");
  assert.equal(pass(5_000), "");
});

test("progress does not overwrite a question", async (t) => {
  const { io, pass, stdin } = stage(t, true);
  io.status("Working");
  const answer = io.ask("Why? ");
  assert.doesNotMatch(pass(5_000), /Working/);
  stdin.write("a reason\n");
  assert.equal(await answer, "a reason");
  assert.match(pass(1_000), /Working \(6 s\)$/);
});
