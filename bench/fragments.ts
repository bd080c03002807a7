import Table from "cli-table3";
import { WorkWatch } from "../src/store/built-work.ts";
import { sql, type BuiltStatement } from "../src/store/statement.ts";

// How long it takes to join rows of five values, and to read the statement. It needs no database.

type Join = (rows: readonly BuiltStatement[]) => BuiltStatement;

const inPairs: Join = (rows) =>
  rows.length === 1
    ? rows[0]!
    : sql`${inPairs(rows.slice(0, rows.length >> 1))}, ${inPairs(rows.slice(rows.length >> 1))}`;

const joins: Readonly<Record<string, Join>> = {
  reduce: (rows) => rows.reduce((all, one) => sql`${all}, ${one}`),
  reduceRight: (rows) => rows.reduceRight((all, one) => sql`${one}, ${all}`),
  "in pairs": inPairs,
};

/** The inbox watches what a handler builds, in one of two ways. */
const watches = { own: "synchronous", shared: "quick" } as const;

/** Returns milliseconds of processor time, so that other programs on the machine do not count. */
function timeOf(join: Join, count: number, watch: WorkWatch): number {
  const rows = watch.run(() =>
    Array.from({ length: count }, (_, no) => sql`(${no}, ${`sku-${no}`}, ${1}, ${250}, ${19})`),
  );
  const before = process.cpuUsage();
  const { values } = watch.run(() => sql`insert into line values ${join(rows)}`);
  const { user, system } = process.cpuUsage(before);
  watch.close();
  if (values.length !== 5 * count) throw new Error("The statement has lost values.");
  return (user + system) / 1_000;
}

export function benchFragments(): void {
  const head = ["joined with", "transaction", "1,000 rows, ms", "10,000 rows, ms", "ratio"];
  const table = new Table({ head, style: { head: [] } });
  for (const [name, join] of Object.entries(joins))
    for (const [transaction, kind] of Object.entries(watches)) {
      const median = (count: number): number =>
        [1, 2, 3].map(() => timeOf(join, count, new WorkWatch(kind))).sort((a, b) => a - b)[1]!;
      const [few, many] = [median(1_000), median(10_000)];
      table.push([name, transaction, few.toFixed(1), many.toFixed(1), (many / few).toFixed(1)]);
    }
  process.stdout.write(`${table.toString()}\n`);
}
