import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { registerInstrumentations } from "@opentelemetry/instrumentation";
import {
  AggregationTemporality,
  DataPointType,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
  type Histogram,
  type MetricData,
} from "@opentelemetry/sdk-metrics";
import { Registry } from "prom-client";
import { createMessage } from "../../src/index.ts";
import { listened, publish } from "../../src/observe/events.ts";
import { metrics } from "../../src/observe/metrics.ts";
import { InboxInstrumentation } from "../../src/opentelemetry.ts";
import { prometheus, prometheusName } from "../../src/prometheus.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { useEverything } from "./use-everything.ts";

const c = 'inbox_consumer_name="accounting"';
const later = 'inbox_consumer_name="later"';
const cRoute = `${c},inbox_route_name="events"`;
const laterRoute = `${later},inbox_route_name="events"`;
const d = 'inbox_destination_name="there"';

/**
 * The contract: name, type and unit of each metric for OpenTelemetry; and its values for Prometheus after the run below. `?` stands
 * for a time or a size that differs from run to run, and is more than 0.
 */
const contract: Readonly<Record<string, readonly string[]>> = {
  "inbox.messages counter {message}": [
    `inbox_messages_total{${c},inbox_producer_name="payments",inbox_outcome="applied"} 4`,
    `inbox_messages_total{${c},inbox_producer_name="payments",inbox_outcome="duplicate"} 1`,
    `inbox_messages_total{${c},inbox_producer_name="payments",inbox_outcome="conflict"} 1`,
    `inbox_messages_total{${c},inbox_producer_name="payments",inbox_outcome="rejected"} 1`,
    `inbox_messages_total{${c},inbox_producer_name="payments",inbox_outcome="failed"} 1`,
    `inbox_messages_total{${later},inbox_producer_name="payments",inbox_outcome="stored"} 22`,
  ],
  "inbox.handler.failures counter {failure}": [
    `inbox_handler_failures_total{${c},error_type="handler-rejected"} 1`,
    `inbox_handler_failures_total{${c},error_type="TypeError"} 1`,
  ],
  "inbox.quarantine.entries counter {entry}": [
    `inbox_quarantine_entries_total{${c},error_type="payload-conflict"} 1`,
    `inbox_quarantine_entries_total{${c},error_type="handler-rejected"} 1`,
  ],
  "inbox.transaction.retries counter {retry}": [`inbox_transaction_retries_total{${c},error_type="40001"} 2`],
  "inbox.claim.duration histogram s": [
    `inbox_claim_duration_seconds_sum{${c}} ?`,
    `inbox_claim_duration_seconds_count{${c}} 10`,
  ],
  "inbox.lock.wait counter s": ["inbox_lock_wait_seconds_total"],
  "inbox.handler.duration histogram s": [
    `inbox_handler_duration_seconds_sum{${c}} ?`,
    `inbox_handler_duration_seconds_count{${c}} 4`,
  ],
  "inbox.transaction.duration histogram s": [
    `inbox_transaction_duration_seconds_sum{${c}} ?`,
    `inbox_transaction_duration_seconds_count{${c}} 4`,
  ],
  "inbox.transaction.messages histogram {message}": [
    `inbox_transaction_messages_sum{${c}} 4`,
    `inbox_transaction_messages_count{${c}} 4`,
  ],
  "inbox.source.lag gauge {message}": [`inbox_source_lag{${c},inbox_source_name="list"} 7`],
  "inbox.id.faults counter {message}": [
    `inbox_id_faults_total{${later},inbox_producer_name="payments",inbox_finding="ids-from-payload"} 20`,
  ],
  "inbox.route.messages counter {message}": [
    `inbox_route_messages_total{${cRoute},inbox_outcome="applied"} 4`,
    `inbox_route_messages_total{${cRoute},inbox_outcome="duplicate"} 1`,
    `inbox_route_messages_total{${cRoute},inbox_outcome="conflict"} 1`,
    `inbox_route_messages_total{${cRoute},inbox_outcome="rejected"} 1`,
    `inbox_route_messages_total{${cRoute},inbox_outcome="failed"} 1`,
    `inbox_route_messages_total{${laterRoute},inbox_outcome="stored"} 22`,
  ],
  "inbox.route.handler.failures counter {failure}": [
    `inbox_route_handler_failures_total{${cRoute},error_type="handler-rejected"} 1`,
    `inbox_route_handler_failures_total{${cRoute},error_type="TypeError"} 1`,
  ],
  "inbox.route.refusals counter {request}": [],
  "inbox.route.handler.duration histogram s": [
    `inbox_route_handler_duration_seconds_sum{${cRoute}} ?`,
    `inbox_route_handler_duration_seconds_count{${cRoute}} 4`,
  ],
  "inbox.outbox.attempts counter {attempt}": [
    `inbox_outbox_attempts_total{${d},inbox_answer="sent"} 1`,
    `inbox_outbox_attempts_total{${d},inbox_answer="refused"} 1`,
  ],
  "inbox.waiting.messages gauge {message}": [
    ...["ready", "scheduled", "behind"].map(
      (state) => `inbox_waiting_messages{${c},inbox_state="${state}"} 0`,
    ),
    `inbox_waiting_messages{${later},inbox_state="ready"} 22`,
    `inbox_waiting_messages{${later},inbox_state="scheduled"} 0`,
    `inbox_waiting_messages{${later},inbox_state="behind"} 0`,
  ],
  "inbox.waiting.age gauge s": [`inbox_waiting_age_seconds{${c}} 0`, `inbox_waiting_age_seconds{${later}} ?`],
  "inbox.stuck.messages gauge {message}": [
    `inbox_stuck_messages{${c}} 0`,
    `inbox_stuck_messages{${later}} 0`,
  ],
  "inbox.stuck.effects gauge {effect}": [`inbox_stuck_effects{${d}} 0`],
  "inbox.quarantine.open gauge {entry}": [
    `inbox_quarantine_open{${c}} 1`,
    `inbox_quarantine_open{${later}} 0`,
  ],
  "inbox.quarantine.decided counter {entry}": [`inbox_quarantine_decided_total{inbox_decision="discard"} 1`],
  "inbox.quarantine.recovered gauge {message}": [`inbox_quarantine_recovered{${c}} 0`],
  "inbox.outbox.effects gauge {effect}": [
    `inbox_outbox_effects{${d},inbox_state="ready"} 0`,
    `inbox_outbox_effects{${d},inbox_state="scheduled"} 1`,
    `inbox_outbox_effects{${d},inbox_state="behind"} 0`,
    `inbox_outbox_effects{${d},inbox_state="quarantined"} 1`,
  ],
  "inbox.outbox.age gauge s": [`inbox_outbox_age_seconds{${d}} ?`],
  "inbox.ledger.age gauge s": ["inbox_ledger_age_seconds ?"],
  "inbox.ledger.overdue gauge s": [
    `inbox_ledger_overdue_seconds{${c}} 0`,
    `inbox_ledger_overdue_seconds{${later}} 0`,
  ],
  "inbox.route.waiting.messages gauge {message}": [
    `inbox_route_waiting_messages{${cRoute},inbox_state="ready"} 0`,
    `inbox_route_waiting_messages{${cRoute},inbox_state="scheduled"} 0`,
    `inbox_route_waiting_messages{${cRoute},inbox_state="behind"} 0`,
    `inbox_route_waiting_messages{${laterRoute},inbox_state="ready"} 22`,
    `inbox_route_waiting_messages{${laterRoute},inbox_state="scheduled"} 0`,
    `inbox_route_waiting_messages{${laterRoute},inbox_state="behind"} 0`,
  ],
  "inbox.route.waiting.age gauge s": [
    `inbox_route_waiting_age_seconds{${cRoute}} 0`,
    `inbox_route_waiting_age_seconds{${laterRoute}} ?`,
  ],
  "inbox.route.quarantine.open gauge {entry}": [
    `inbox_route_quarantine_open{${cRoute}} 1`,
    `inbox_route_quarantine_open{${laterRoute}} 0`,
  ],
  "inbox.route.day.taken gauge {message}": [
    `inbox_route_day_taken{${cRoute}} ?`,
    `inbox_route_day_taken{${laterRoute}} ?`,
  ],
  "inbox.route.day.refused gauge {request}": [],
  "inbox.route.taken.age gauge s": [
    `inbox_route_taken_age_seconds{${cRoute}} ?`,
    `inbox_route_taken_age_seconds{${laterRoute}} ?`,
  ],
  "inbox.paused gauge {pause}": [],
  "inbox.route.refusing gauge {route}": [
    `inbox_route_refusing{${cRoute}} 0`,
    `inbox_route_refusing{${laterRoute}} 0`,
  ],
  "inbox.storage.size gauge By": ["ledger", "other", "outbox", "quarantine", "waiting"].map(
    (table) => `inbox_storage_size_bytes{inbox_table="${table}"} ?`,
  ),
};

/** The values of a page without buckets, in order. Times and sizes are `?`. */
const samplesOf = (page: string): readonly string[] =>
  page
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#") && !/_bucket\{/.test(line))
    // A sample may meet a short wait or none. figures.test.ts has the value.
    .map((line) => line.replace("{}", "").replace(/^(inbox_lock_wait\w+) .*/, "$1"))
    // A process writes what its routes took only now and then. route-traffic.slow.test.ts has the value.
    .map((line) => line.replace(/(_(?:seconds|seconds_sum|bytes|day_taken)(?:\{.*\})?) (?!0$).*$/, "$1 ?"))
    .sort();

test("every metric keeps its name, type, unit, labels and meaning, for Prometheus and for OpenTelemetry", async (t) => {
  const inbox = await testInbox(t, { limits: { progressEveryMs: 10 } });
  const { store } = inbox;
  const own = prometheus({ store });
  onTestEnd(t, () => own.stop());
  const registry = new Registry();
  own.register(registry);
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const meterProvider = new MeterProvider({
    readers: [new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 3_600_000 })],
  });
  onTestEnd(t, () => meterProvider.shutdown());
  const instrumentation = new InboxInstrumentation({ store });
  onTestEnd(t, registerInstrumentations({ instrumentations: [instrumentation], meterProvider }));
  await useEverything(t, inbox);

  const described = metrics.map(({ name, type, unit }) => `${name} ${type} ${unit}`);
  assert.deepEqual(described, Object.keys(contract));
  const page = await own.page();
  assert.deepEqual(samplesOf(page), Object.values(contract).flat().sort());
  for (const metric of metrics) {
    const name = prometheusName(metric);
    assert.ok(page.includes(`# HELP ${name} ${metric.description}\n# TYPE ${name} ${metric.type}\n`), name);
  }
  assert.deepEqual(samplesOf(await registry.metrics()), samplesOf(page));
  await meterProvider.forceFlush();
  const exported = exporter
    .getMetrics()
    .at(-1)!
    .scopeMetrics.flatMap(({ metrics: list }) => list);
  assert.deepEqual(samplesOf(exported.flatMap(linesOf).join("\n")), samplesOf(page));
  for (const { descriptor } of exported) {
    const metric = metrics.find(({ name }) => name === descriptor.name)!;
    assert.deepEqual([descriptor.unit, descriptor.description], [metric.unit, metric.description]);
  }
});

/** The values of an exported metric as Prometheus would name them. */
function linesOf({ descriptor, dataPointType, dataPoints }: MetricData): readonly string[] {
  const metric = metrics.find(({ name }) => name === descriptor.name)!;
  assert.equal(dataPointType === DataPointType.HISTOGRAM, metric.type === "histogram");
  assert.equal(dataPointType === DataPointType.SUM, metric.type === "counter");
  return dataPoints.flatMap(({ attributes, value }) => {
    const labels = Object.entries(attributes).map(
      ([name, text]) => `${name.replaceAll(".", "_")}="${String(text)}"`,
    );
    const line = (suffix: string, number: number): string =>
      `${prometheusName(metric)}${suffix}{${labels.join(",")}} ${number}`;
    return typeof value === "number"
      ? [line("", value)]
      : [line("_sum", (value as Histogram).sum!), line("_count", (value as Histogram).count)];
  });
}

test("the instrumentation names the package's version, and stops when it is disabled", async () => {
  const { version } = JSON.parse(readFileSync("package.json", "utf8")) as { version: string };
  const instrumentation = new InboxInstrumentation();
  assert.equal(instrumentation.instrumentationVersion, version);
  assert.deepEqual([listened("failed"), instrumentation.getConfig().enabled], [false, false]);
  instrumentation.enable();
  assert.deepEqual([listened("failed"), instrumentation.getConfig().enabled], [true, true]);
  instrumentation.disable();
  assert.equal(listened("failed"), false);
});

test("without the database, the page has the numbers of the process, and one line in the log", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const { logger, logged } = keepLog();
  const own = prometheus({ store, logger });
  onTestEnd(t, () => own.stop());
  await inbox.process(message("one"), () => undefined);
  await pool.query("alter table waiting rename to gone");
  const page = samplesOf(await own.page());
  assert.ok(page.includes(contract["inbox.messages counter {message}"]![0]!.replace(/4$/, "1")));
  assert.equal(page.filter((line) => line.startsWith("inbox_storage")).length, 0);
  assert.equal(logged.length, 1);
  assert.match(logged[0]!, /^warn: The database was not measured: /);
});

test("names that a sender chose cannot add lines to the page", async (t) => {
  const own = prometheus();
  onTestEnd(t, () => own.stop());
  const sent = createMessage({ producer: 'a"} 1\nb\\', id: "1", payload: "" });
  publish("outcome", {
    consumer: "accounting",
    route: "events",
    message: sent,
    outcome: "applied",
    error: undefined,
  });
  const lines = (await own.page()).split("\n").filter((line) => line.startsWith("inbox_messages"));
  assert.deepEqual(lines, [
    `inbox_messages_total{${c},inbox_producer_name="a\\"} 1\\nb\\\\",inbox_outcome="applied"} 1`,
  ]);
});
