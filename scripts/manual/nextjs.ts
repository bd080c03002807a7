// Follows examples/nextjs/README.md block by block. Arguments: a copy of the example, and the packed file.
import assert from "node:assert/strict";
import { chromium } from "playwright-core";
import { chromiumPath } from "../../test/console/browser.ts";
import { startTestServer } from "../../test/support/server.ts";
import { freePorts } from "../../test/support/services/ports.ts";
import { until } from "../../test/support/wait.ts";
import { blocksOf, run, start, type Running } from "./reader.ts";

const [project = "", tarball = ""] = process.argv.slice(2);
const blocks = blocksOf("../examples/nextjs/README.md").map(({ text }) => text);
assert.equal(blocks.length, 11);
const [install = "", variables = "", tables = "", serve = "", fail = "", failures = ""] = blocks;
const [mend = "", call = "", report = "", resend = "", unchanged = ""] = blocks.slice(6);

const quiet = { NEXT_TELEMETRY_DISABLED: "1", npm_config_audit: "false", npm_config_fund: "false" };
await run(project, install.replace("path/to/transactional-inbox-*.tgz", tarball), quiet);

const { port = 0, mailPort = 0 } = await freePorts(["port", "mailPort"]);
const exported = variables.replace("3000", String(port)).replace("8025", String(mailPort));
const url = `http://127.0.0.1:${port}`;
const server = await startTestServer();
const env = { ...quiet, DATABASE_URL: server.url };
const type = (commands: string): Promise<string> => run(project, exported + commands, env);
const statusOf = async (path: string, authorization = "", method = "GET"): Promise<number> =>
  (await fetch(url + path, { method, headers: { authorization } })).status;
const basic = (password: string): string => `Basic ${btoa(`ops:${password}`)}`;

try {
  await type(tables);
  await whileServing("", async ({ output }) => {
    assert.equal(await type(fail), failures);
    await type(mend);
    // Only the operator's decision makes it due.
    assert.match(await type(call), /"applied":0,.*"sent":0,/);
    await pressRetry();
    const answer = await type(call);
    for (const part of report.trim().split("…")) assert.ok(answer.includes(part), answer);
    assert.equal(await type(resend), unchanged);
    assert.match(await type(call), /"applied":0,.*"sent":0,/);
    const mails = await until(() => output().match(/^Mail: .*/gm), Boolean, output);
    assert.deepEqual([...mails!], ['Mail: {"to":"buyer@example.com","subject":"Receipt for 500 cents"}']);

    assert.equal(await statusOf("/api/health"), 200);
    assert.equal(await statusOf("/api/stripe", "", "POST"), 401);
    for (const given of ["", "Bearer wrong"]) assert.equal(await statusOf("/api/due", given), 401);
    for (const method of ["GET", "POST"])
      for (const given of ["", basic("wrong")])
        assert.equal(await statusOf("/ops/problems", given, method), 401);
  });
  await whileServing("unset CRON_SECRET; export OPS_PASSWORD=\n", async () => {
    for (const given of ["", "Bearer", "Bearer undefined"])
      assert.equal(await statusOf("/api/due", given), 401);
    assert.equal(await statusOf("/ops", basic("")), 401);
  });
} finally {
  await server.stop();
}
console.log(`examples/nextjs: ${blocks.length} blocks, fine`);

/** Runs the application during `steps`. `changes`: commands that change its variables. */
async function whileServing(changes: string, steps: (running: Running) => Promise<void>): Promise<void> {
  const running = start(project, exported + changes + serve, env);
  try {
    await until(() => statusOf("/api/due").catch(() => undefined), Boolean, running.output);
    await steps(running);
  } finally {
    await running.stop("SIGTERM");
  }
}

/** Does in a browser what the README tells the operator to do. */
async function pressRetry(): Promise<void> {
  const browser = await chromium.launch({
    executablePath: chromiumPath,
    args: ["--no-sandbox", "--disable-gpu"],
  });
  try {
    const page = await browser.newPage({ httpCredentials: { username: "ops", password: "ops-example" } });
    page.setDefaultTimeout(120_000);
    await page.goto(`${url}/ops`);
    await page.getByRole("navigation").getByRole("link", { name: "Problems" }).click();
    await page.locator("main tbody a").first().click();
    const reason = page.getByRole("textbox", { name: "Reason" }).first();
    // For up to two seconds after a failure, the page asks to be loaded again.
    await until(async () => (await page.reload()) !== null && (await reason.isVisible()), Boolean);
    await reason.fill("The account exists now.");
    const decided = page.waitForResponse((response) => response.request().method() === "POST");
    await page.getByRole("button", { name: "Retry" }).click();
    assert.equal((await decided).status(), 303);
  } finally {
    await browser.close();
  }
}
