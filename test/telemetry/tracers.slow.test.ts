import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { tenantDatabase } from "../inbox/many-schemas/support.ts";
import { installPackages } from "../support/install-packages.ts";
import type { SeenSpan } from "./tracers/start-tracer.ts";

const folder = await installPackages(
  "tracers",
  { "@sentry/node": "11.32.0", "@opentelemetry/instrumentation-pg": "0.80.0" },
  ["--ignore-scripts"],
);
const program = join(import.meta.dirname, "tracers/program.ts");

const underSpans = [
  "process > app_first",
  "process > app_second",
  "process > app_orm",
  "process > app_returned",
  "process > app_last",
  "callback > app_callback",
  "deliver > app_deliver",
  "page > app_page",
];
const ownSpans = ["start", "process", "callback", "deliver", "health", "page"];

const cases = [
  { tracer: "OpenTelemetry", driver: "pg", bare: true },
  { tracer: "OpenTelemetry", driver: "pg with pipeline", bare: true },
  { tracer: "OpenTelemetry", driver: "pg", options: { requireParentSpan: true } },
  { tracer: "OpenTelemetry", driver: "pg", options: { addSqlCommenterCommentToQueries: true }, bare: true },
  { tracer: "Sentry", driver: "pg" },
  { tracer: "Sentry", driver: "postgres" },
  { tracer: "Sentry", driver: "postgres-4" },
];

for (const { tracer, driver, options = {}, bare = false } of cases)
  test(`${[tracer, ...Object.keys(options)].join(" with ")} sees all of the application's statements and none of the inbox's, on ${driver}`, async (t) => {
    const { url } = await tenantDatabase(t, []);
    const { stdout } = await promisify(execFile)(process.execPath, [program, tracer, driver, folder, url], {
      env: { ...process.env, PG_INSTRUMENTATION: JSON.stringify(options) },
      signal: t.signal,
    });
    const spans = JSON.parse(stdout) as readonly SeenSpan[];
    const lines = spans
      .filter(({ text }) => !ownSpans.includes(text))
      .map(({ text, parentId }) => {
        const parent = spans.find(({ id }) => id === parentId)?.text ?? "nothing";
        return `${parent} > ${/app_\w+/.exec(text)?.[0] ?? text}`;
      })
      // The application's own connects.
      .filter((line) => !/^(?:callback|deliver|page|pg-pool\.connect) > pg(?:-pool)?\.connect$/.test(line));
    assert.deepEqual(lines.toSorted(), [...underSpans, ...(bare ? ["nothing > app_bare"] : [])].toSorted());
  });
