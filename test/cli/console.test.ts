import assert from "node:assert/strict";
import { test } from "node:test";
import { processIo } from "../../src/cli/io.ts";
import { runProgram } from "../../src/cli/program.ts";
import { redactFor } from "../../src/cli/output/redact.ts";
import { put } from "../operate/quarantine/support.ts";
import { until } from "../support/wait.ts";
import { testDesk } from "./desk.ts";
import { moduleHead } from "./consumer-module.ts";

test("inbox console prints a link, answers only who has it, and ends with Ctrl-C", async (t) => {
  const { env, schema, store, file } = await testDesk(t);
  await put(store, "1", { source: "payments" });
  const module = file(
    "consumer.mjs",
    `${moduleHead}
    export default defineConsumer({ name: "accounting", schema: "${schema}", pool, routes: { payments: { handler() {} } } });`,
  );
  let ask: Promise<void> | undefined;
  const visit = async (link: string): Promise<void> => {
    const url = new URL(link);
    assert.equal(url.hostname, "127.0.0.1");
    assert.equal((await fetch(url.origin)).status, 401);
    assert.equal((await fetch(`${url.origin}/?token=wrong`)).status, 401);
    const opened = await fetch(url, { redirect: "manual" });
    assert.deepEqual([opened.status, opened.headers.get("location")], [303, "/"]);
    const cookie = opened.headers.get("set-cookie")!.split(";")[0]!;
    // What has just failed can be decided about a second later.
    await until(
      async () => (await fetch(`${url.origin}/problems`, { headers: { cookie } })).text(),
      (page) => page.includes("Reason, recorded with your name (ann)"),
    );
  };
  const io = {
    ...processIo(redactFor(env), {
      env,
      stdin: process.stdin,
      stdout: process.stdout,
      stderr: process.stderr,
    }),
    print: (line: string) => void (ask = visit(line).finally(() => process.emit("SIGINT"))),
    say: () => undefined,
  };
  assert.equal(await runProgram(["console", module, "--by", "ann"], io), 0);
  await ask;
  ask = undefined;
  assert.equal(await runProgram(["console", "--schema", `${schema}_without_tables`], io), 1);
  assert.equal(ask, undefined, "it prints no link to pages that cannot be shown");
});
