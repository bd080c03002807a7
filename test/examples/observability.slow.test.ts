import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test, type TestContext } from "node:test";
import { prometheus } from "../../src/prometheus.ts";
import { testInbox } from "../inbox/support.ts";
import { programPath, startBroker } from "../support/services/broker.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { useEverything } from "../telemetry/use-everything.ts";

const examples = resolve(import.meta.dirname, "../../examples/observability");

interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [at: number, value: string];
}

/** Asks Prometheus for the current values of an expression. */
type Query = (expression: string) => Promise<readonly Sample[]>;

/** Starts a real Prometheus with the alert rules of the example. Skips the test if it is not installed. */
async function scraping(t: TestContext, target: string): Promise<Query | undefined> {
  try {
    const server = await startBroker(["web"], async (directory, { web }) => {
      const config = join(directory, "prometheus.json");
      const job = { job_name: "inbox", static_configs: [{ targets: [target] }] };
      const global = { scrape_interval: "200ms", scrape_timeout: "200ms", evaluation_interval: "200ms" };
      const settings = { global, rule_files: [join(examples, "alerts.yaml")], scrape_configs: [job] };
      // JSON is YAML, too.
      writeFileSync(config, JSON.stringify(settings));
      const listen = `127.0.0.1:${web}`;
      const args = [
        `--config.file=${config}`,
        `--storage.tsdb.path=${directory}`,
        `--web.listen-address=${listen}`,
      ];
      return {
        facts: { url: `http://${listen}` },
        commands: [{ program: programPath("prometheus"), args }],
        check: async () => assert.ok((await fetch(`http://${listen}/-/ready`)).ok),
      };
    });
    onTestEnd(t, () => server.remove());
    return async (expression) => {
      const url = `${server.facts.url}/api/v1/query?query=${encodeURIComponent(expression)}`;
      const answer = (await (await fetch(url)).json()) as Answer;
      assert.equal(answer.status, "success", `${expression}: ${answer.error}`);
      return answer.data.result;
    };
  } catch (error) {
    requireOrSkip(t, false, String(error));
    return undefined;
  }
}

interface Answer {
  readonly status: string;
  readonly error?: string;
  readonly data: { readonly result: readonly Sample[] };
}

/** The expressions of the dashboard, as Grafana sends them with all consumers chosen. */
function dashboardQueries(): readonly string[] {
  const { panels } = JSON.parse(readFileSync(join(examples, "dashboard.json"), "utf8")) as {
    panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
  };
  return panels
    .flatMap(({ targets }) => targets)
    .map(({ expr }) => expr.replaceAll("$__rate_interval", "1m").replaceAll("$consumer", ".*"));
}

test("every query of the dashboard returns data from a real Prometheus, and its alerts fire", async (t) => {
  const inbox = await testInbox(t, { limits: { progressEveryMs: 10 } });
  const metrics = prometheus({ store: inbox.store });
  onTestEnd(t, () => metrics.stop());
  const page = createServer((_, response) => void metrics.page().then((text) => response.end(text)));
  await new Promise<void>((resolve) => void page.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => void page.close());
  const query = await scraping(t, `127.0.0.1:${(page.address() as AddressInfo).port}`);
  if (query === undefined) return;
  execFileSync(programPath("promtool"), ["check", "rules", join(examples, "alerts.yaml")]);
  const applied = (count: number) => async () => {
    const [sample] = await query('inbox_messages_total{inbox_outcome="applied"}');
    return Number(sample?.value[1]) === count;
  };
  // A rate needs a counter that has grown since it was first read.
  await useEverything(t, inbox);
  await until(applied(4));
  await useEverything(t, inbox, "-again");
  await until(applied(8));

  const queries = dashboardQueries();
  assert.ok(queries.length >= 12);
  for (const expression of queries)
    await until(
      () => query(expression),
      (answer) => answer.some(({ value }) => Number.isFinite(Number(value[1]))),
    );
  for (const name of ["InboxNeedsDecision", "InboxEffectNeedsDecision", "InboxWrongIds"])
    await until(
      () => query(`ALERTS{alertname="${name}",alertstate="firing"}`),
      (answer) => answer.length === 1,
    );
});

test("a consumer that fails is reported even if it has never applied a message", (t) => {
  const directory = mkdtempSync(join(tmpdir(), "inbox-rules-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true }));
  const counter = (name: string, labels: string, values: string) => ({
    series: `${name}{${labels}}`,
    values,
  });
  const failures = (consumer: string, values: string) =>
    counter("inbox_handler_failures_total", `inbox_consumer_name="${consumer}"`, values);
  const applied = (consumer: string, values: string) =>
    counter("inbox_messages_total", `inbox_consumer_name="${consumer}",inbox_outcome="applied"`, values);
  const rules = {
    rule_files: [join(examples, "alerts.yaml")],
    tests: [
      {
        interval: "1m",
        input_series: [
          failures("new", "0+60x30"),
          ...[failures("worse", "0+60x30"), applied("worse", "0+6x30")],
          ...[failures("good", "0+6x30"), applied("good", "0+60x30")],
          failures("idle", "6+0x30"),
        ],
        promql_expr_test: [
          {
            expr: 'count by (inbox_consumer_name) (ALERTS{alertname="InboxFailing",alertstate="firing"})',
            eval_time: "15m",
            exp_samples: ["new", "worse"].map((name) => ({
              labels: `{inbox_consumer_name="${name}"}`,
              value: 1,
            })),
          },
        ],
      },
    ],
  };
  const file = join(directory, "rules.json");
  writeFileSync(file, JSON.stringify(rules));
  try {
    execFileSync(programPath("promtool"), ["test", "rules", file], { encoding: "utf8" });
  } catch (error) {
    if ((error as { status?: number }).status !== undefined) throw error;
    requireOrSkip(t, false, String(error));
  }
});
