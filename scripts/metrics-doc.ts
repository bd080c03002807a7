import { readFileSync } from "node:fs";
import { processMetrics, storeMetrics, type Metric } from "../src/observe/metrics.ts";
import { prometheusName } from "../src/prometheus.ts";
import { commentOf, membersOf, type PublicApi } from "./public-api.ts";

const inCode = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");

const metricTable = (metrics: Readonly<Record<string, Metric>>): readonly string[] => [
  "| metric | type | labels | meaning |",
  "| --- | --- | --- | --- |",
  ...Object.values(metrics).map((metric) => {
    const labels = inCode(metric.attributes.map((name) => name.replaceAll(".", "_")));
    return `| \`${prometheusName(metric)}\` | ${metric.type} | ${labels} | ${metric.description} |`;
  }),
];

function eventTable({ checker, modules }: PublicApi): readonly string[] {
  const { symbol } = modules.get("transactional-inbox")!.find(({ name }) => name === "Events")!;
  return [
    "| event | facts | when |",
    "| --- | --- | --- |",
    ...membersOf(checker.getDeclaredTypeOfSymbol(symbol)).map((event) => {
      const facts = membersOf(checker.getTypeOfSymbol(event)).map(({ name }) => name);
      return `| \`${event.name}\` | ${inCode(facts)} | ${commentOf(checker, event)} |`;
    }),
  ];
}

/** The page is written by hand above this heading. */
const firstHeading = "## All metrics";

const handWritten = (): string =>
  readFileSync(new URL("../docs/reference/metrics.md", import.meta.url), "utf8").split(
    `\n${firstHeading}\n`,
  )[0]!;

/** The text of `docs/reference/metrics.md`, with tables that are made from the definitions of the metrics and the events. */
export const metricsDocument = (api: PublicApi): string =>
  [
    handWritten(),
    firstHeading,
    "",
    "`npm run docs` writes this section and the next from `src/observe`.",
    "",
    "These are the names in Prometheus. OpenTelemetry has them with dots and without the unit: `inbox.claim.duration`.",
    "A label has at most 100 values in each process. Further ones count as `other`.",
    "",
    "Each process counts these, so add them up. Use `max` for lock waits, and for the lag of sources other than Kafka:",
    "every process sees the whole of those. Lock waits need the option `store`, and short ones are undercounted.",
    "",
    ...metricTable(processMetrics),
    "",
    "These need the option `store`, and are read from the database at most every five seconds. They are the same in every",
    "process, so use `max`. Stuck messages and effects are counted up to about 1,000.",
    "",
    ...metricTable(storeMetrics),
    "",
    "## All events",
    "",
    ...eventTable(api),
    "",
  ].join("\n");
