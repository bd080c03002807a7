import type { Command } from "commander";
import { showList, showValue } from "../../util/show-value.ts";
import { rekey, sumUses, type KeyUse, type RekeyResult } from "../../operate/rekey.ts";
import { findSchemas } from "../../store/many-schemas/find-schemas.ts";
import { homeName } from "../../store/many-schemas/schema-stores.ts";
import { createResealer } from "../../store/sealer.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { sayLeft } from "../output/left.ts";
import { reportError } from "../output/report-error.ts";
import { counted, tableOfRows } from "../output/table.ts";

const notes = `
First make payloadKeys.current() return the new key in every process, and keep
the old key in byId. Your service can keep running. If the command is
interrupted, run it again. --dry-run counts the rows that use each key.
It does not try to decrypt them.

Each transaction changes at most 250 rows. Rows that are in use are skipped, and
tried again up to four times. "inbox decisions" lists each run as a repair with
the subject rekey.

With a consumer's module, it covers all schemas of that consumer. With a
--config that only exports payloadKeys, it covers every consumer in --schema, so
add --consumer if they have different keys.

Examples:
  $ inbox rekey --module consumer.ts --dry-run
  $ inbox rekey --module consumer.ts --why "the key 2030-01 has leaked"

Exit code 3: some rows still need an old key. With --dry-run, it means that some
rows have a missing key or belong to another consumer. It is also 3 if the
database has other inboxes, and neither a module nor --schema says which to use.`;

/** What `--json` prints. */
interface Report extends RekeyResult {
  readonly currentKey: string;
  /** Whether all schemas were searched, and no row in them needs another key. */
  readonly isComplete: boolean;
  readonly schemas: readonly string[];
  readonly failedSchemas: readonly string[];
  /** The inboxes in this database that the command was not pointed to. */
  readonly otherSchemas: readonly string[];
}

/** `inbox rekey`: encrypts stored data again, so that an old key can be destroyed. */
export const rekeyCommand = (io: Io): Command =>
  decisionCommand("rekey", "re-encrypt stored data with the current key", notes)
    .option("--consumer <name>", "only this consumer's rows (default: the module's consumer, or else all)")
    .action((options: DecisionOptions & { readonly consumer?: string }) =>
      withStore(io, options, async ({ store, config: { payloadKeys } }) => {
        if (payloadKeys === undefined)
          throw new UsageError(
            "inbox rekey needs payloadKeys. Name the module that has them with --module or --config.",
          );
        const { name, destinations = {} } = io.declared?.definition ?? {};
        const { dryRun = false, consumer = name } = options;
        const decider = dryRun ? { by: "-", why: "dry run" } : await deciderOf(io, options);
        const resealer = await createResealer(payloadKeys);
        const request = { resealer, decider, dryRun, consumer, destinations: Object.keys(destinations) };
        // Messages move from the schema `inbox` to the others, so it comes first.
        const schemas = (io.manySchemas ?? [store.schema]).toSorted(
          (a, b) => Number(b === homeName) - Number(a === homeName),
        );
        const [results, failedSchemas] = [[] as RekeyResult[], [] as string[]];
        for (const schema of schemas) {
          const onProgress = (done: number, total: number): void =>
            io.status(`${schema}: ${Math.floor((100 * done) / total)}% of ${rowsText(total)}`);
          try {
            results.push(await rekey({ ...store, schema }, { ...request, onProgress }));
          } catch (error) {
            if (schemas.length === 1) throw error;
            reportError(error, { ...io, say: (line) => io.say(`${schema}: ${line}`) });
            failedSchemas.push(schema);
          }
        }
        const sum = sumResults(results);
        const isComplete = failedSchemas.length === 0 && sum.uses.every(({ state }) => state === "current");
        const otherSchemas = (await findSchemas(store.driver)).filter((one) => !schemas.includes(one));
        const currentKey = resealer.keyId;
        const report = { currentKey, isComplete, ...sum, schemas, failedSchemas, otherSchemas };
        if (options.json) io.print(JSON.stringify(report));
        else if (sum.uses.length > 0)
          io.print(tableOfRows(sum.uses, ({ key, table, rows, state }) => ({ key, table, rows, state })));
        for (const line of linesOf(report, dryRun)) io.say(line);
        const unsearched = otherSchemas.length > 0 && `Not searched: ${named("schema", otherSchemas)}.`;
        // A module or --schema says which schemas are meant. Any others may have other keys.
        if (io.running?.getOptionValueSource("schema") === "default")
          sayLeft(io, [unsearched && `${unsearched} Name all schemas that have these keys with --schema.`]);
        else if (unsearched) io.say(unsearched);
        if (failedSchemas.length > 0) io.end(exitCodes.failed);
        else if (sum.uses.some(({ state }) => state !== "current" && !(dryRun && state === "old")))
          io.end(exitCodes.foundSomething);
      }),
    );

const sumResults = (all: readonly RekeyResult[]): RekeyResult => ({
  rekeyed: all.reduce((sum, one) => sum + one.rekeyed, 0),
  damaged: all.reduce((sum, one) => sum + one.damaged, 0),
  unencrypted: all.reduce((sum, one) => sum + one.unencrypted, 0),
  oldKeys: [...new Set(all.flatMap(({ oldKeys }) => oldKeys))],
  uses: sumUses(all.flatMap(({ uses }) => uses)),
});

const rowsText = (count: number): string => counted(count, "row", "rows");

/** `the key "a"`, `the keys "a", "b"`. */
function named(noun: string, names: readonly (string | undefined)[]): string {
  const shown = [...new Set(names)].map((name) => showValue(name, 128));
  return `the ${noun}${shown.length === 1 ? "" : "s"} ${showList(shown, 10)}`;
}

const countOf = (uses: readonly KeyUse[]): number => uses.reduce((sum, { rows }) => sum + rows, 0);

function under(uses: readonly KeyUse[]): string {
  const keys = uses.map(({ key }) => key);
  return `${rowsText(countOf(uses))} under ${named("key", keys)}`;
}

function linesOf(report: Report, dryRun: boolean): readonly string[] {
  const { uses, damaged, unencrypted, isComplete, failedSchemas } = report;
  const inState = (state: KeyUse["state"]): readonly KeyUse[] => uses.filter((use) => use.state === state);
  const [old, missing, others] = [inState("old"), inState("missing"), inState("other-consumer")];
  const consumers = others.map(({ consumer }) => consumer);
  const current = named("key", [report.currentKey]);
  const freed =
    failedSchemas.length > 0 ? [] : report.oldKeys.filter((key) => !uses.some((use) => use.key === key));
  const noData = `No stored data in ${named("schema", report.schemas)} needs`;
  return [
    !dryRun && `Encrypted ${rowsText(report.rekeyed)} again with ${current}.`,
    old.length > 0 &&
      (dryRun ? `Would encrypt ${under(old)} again with ${current}.` : `Left: ${under(old)}.`),
    damaged > 0 &&
      `${rowsText(damaged)} could not be decrypted. The data was changed, or byId returns the wrong key for its id.`,
    !dryRun &&
      countOf(old) > damaged &&
      "Rows were locked, or a process still writes with an old key. Give every process the current key, and run this again.",
    missing.length > 0 && `Left: ${under(missing)}, which payloadKeys.byId does not return.`,
    others.length > 0 &&
      `Left: ${under(others)}, of ${named("consumer", consumers)}. Run this with each consumer's own module. If it has the same keys, --consumer is enough.`,
    unencrypted > 0 && `Payloads that were stored without a key stay unencrypted: ${rowsText(unencrypted)}.`,
    failedSchemas.length > 0 && `Keep all keys: the command failed in ${named("schema", failedSchemas)}.`,
    freed.length > 0 && `${noData} ${named("key", freed)} any more.`,
    freed.length === 0 && isComplete && `${noData} any key but ${current}.`,
    (freed.length > 0 || isComplete) &&
      "This command cannot see backups, exports, other schemas or databases, or a replica of your service that still writes with an old key. " +
        "Check these before you destroy a key.",
  ].filter((line) => line !== false);
}
