import {
  carryOutErase,
  checkSearch,
  planErase,
  lacksTenants,
  type ErasedMatching,
  type EraseUnsearched,
} from "../../operate/erase-matching.ts";
import { isStoredName } from "../../store/explain/stored-name.ts";
import type { ErasedEffect } from "../../store/retention/stored-effects.ts";
import type { EraseLeft } from "../../store/retention/erase-found.ts";
import { timerAdvice } from "../../store/retention/waiting-timers.ts";
import type { EraseSearch } from "../../store/retention/find-to-erase.ts";
import { confirmAtMost, deciderOf, withStore, type DecisionOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { sayDoubts, sayLeft } from "../output/left.ts";
import { cell, counted, countsOf } from "../output/table.ts";
import { showList } from "../../util/show-value.ts";
import { encodedAdvice } from "../../store/decoded-values.ts";

/** The values of `inbox erase` without an id. */
export interface SearchOptions extends DecisionOptions, EraseSearch {
  readonly consumer: string;
  readonly atMost?: number;
  readonly discard?: true;
  readonly effect?: readonly ErasedEffect[];
}

/** `inbox erase` with `--text`, `--key` or `--tenant` in place of an id. Several schemas are counted together. */
export async function eraseBySearch(io: Io, options: SearchOptions): Promise<void> {
  const { consumer, text, key, tenant, atMost, dryRun, json } = options;
  checkSearch({ text, key, tenant });
  await withStore(io, options, async ({ store }) => {
    const decider = dryRun ? { by: "-", why: "dry run" } : await deciderOf(io, options);
    const stores = io.manySchemas?.map((schema) => ({ ...store, schema })) ?? [store];
    const plan = await planErase(stores, consumer, { text, key, tenant });
    const { matched: count } = plan;
    const searched = plan.places.map(([place]) => place.store);
    const isKnown = (name: string) => isStoredName(searched, { kind: "tenant", name, inLedger: true });
    if (tenant && count === 0 && !(await isKnown(tenant)))
      throw new UsageError(`No tenant ${JSON.stringify(tenant)} is known here. Nothing was erased.`);
    const fit = counted(count, "message matches", "messages match");
    const [choice, withSchema] = [{ ...options, effects: options.effect }, plan.places.length > 1];
    const asks = atMost === undefined && !dryRun;
    const preview =
      asks && choice.effects && (await carryOutErase(plan, decider, { ...choice, dryRun: true }));
    for (const line of preview ? linesOf(preview.dismissed, dismissals, withSchema) : []) io.say(line);
    if (atMost !== undefined || !dryRun)
      await confirmAtMost(io, atMost, { fit, count, verb: "erase", refused: "Nothing was erased." });
    // The answer may have taken long. Only what was counted is erased, but the result must be true now.
    const now = asks ? await planErase(stores, consumer, plan.search) : plan;
    const matchedSince = now.counted.difference(plan.counted).size;
    const done = await carryOutErase({ ...plan, unsearched: now.unsearched }, decider, choice);
    const result = matchedSince === 0 ? done : { ...done, matchedSince, isComplete: false };
    if (json) io.print(JSON.stringify(result));
    const { lacksHistoryRights: _, doubtfulEffects: __, dismissedEffects: ___, ...counts } = result.erased;
    const rows = countsOf(counts);
    io.say(
      `${fit}. ${dryRun ? "Would erase" : "Erased"} ${rows === "" ? "nothing" : `these rows: ${rows}`}.`,
    );
    const since = counted(matchedSince, "more message matches", "more messages match");
    sayLeft(io, [
      ...linesOf(result.left, reasons, withSchema),
      result.left.some(({ dueAt }) => dueAt !== undefined) && timerAdvice,
      ...unreachedLines(result.unsearched),
      matchedSince > 0 && `Left: ${since} since the count. Erase again.`,
      lacksTenants(plan) && otherSchemasText,
    ]);
    sayDoubts(io, [...linesOf(result.skipped, reasons, withSchema), ...doubtLines(result)]);
    for (const line of linesOf(result.dismissed, dismissals, withSchema)) io.say(line);
    if (result.unsearched.otherSchemas && !lacksTenants(plan)) io.say(otherSchemasText);
    io.say("Ids, producers and tenants stay.");
    if (dryRun && count > 0) io.say(`To erase, replace --dry-run with --at-most ${count}.`);
  });
}

const otherSchemasText = "Not searched: the consumer's other schemas. Name them all with --schema.";

export const doubtfulText =
  "Left: Effects that may be this customer's or another's. Run it again with --effect for each that is this customer's, or with --effect none";

export const dismissedText =
  "Dismissed: Effects that may be this customer's, and stay because --effect does not name them";

/** The heading of each kind of line, and how many names it shows. The operator answers for doubtful effects, so those lists are never cut. */
type Headings = Readonly<Record<string, readonly [text: string, most?: number]>>;

const dismissals: Headings = {
  doubtful: [dismissedText, Infinity],
  "effects-doubtful": [
    "To erase such an effect later, give --effect with the id of its message, which is among these",
    Infinity,
  ],
};

const reasons: Pick<Headings, EraseLeft["reason"] | "timer" | "skipped"> = {
  unprocessed: ["Left: Messages that are not processed yet. Wait, or add --discard to never process them"],
  "effects-unsent": ["Left: Messages whose effects are not sent yet"],
  unsent: ["Left: Effects that are not sent yet. Wait, or cancel or discard them, and then erase again"],
  timer: ["Left: Timers that are not sent yet, and may hold the customer's data"],
  "effects-doubtful": ["Left: Messages that may have requested the following effects"],
  doubtful: [doubtfulText, Infinity],
  skipped: ["Skipped, because the text is only part of a longer address, number or word"],
};

const linesOf = (all: readonly Partial<EraseLeft>[], headings: Headings, withSchema: boolean): string[] =>
  Object.entries(headings).flatMap(([reason, [text, most = 20]]) => {
    const names = all
      .filter((one) => (one.dueAt ? "timer" : (one.reason ?? "skipped")) === reason)
      .map(({ schema, destination, id, entry, dueAt }) => {
        const name =
          id === undefined ? `entry ${entry}` : cell(destination ? `${destination}/${id}` : id, Infinity);
        return `${name}${withSchema ? ` in ${schema}` : ""}${dueAt ? ` (due ${dueAt.toISOString()})` : ""}`;
      });
    const rest = names.length > most ? ", which --json lists" : "";
    return names.length === 0 ? [] : [`${text}: ${showList(names, most)}${rest}.`];
  });

/** The lines whose count or list is not empty. */
const counting = (lines: readonly (readonly [what: number | string, text: string])[]): string[] =>
  lines.filter(([what]) => what).map(([what, text]) => `${text} (${what}).`);

/** What another erasure can reach. */
const unreachedLines = ({ encoded = 0, keyMissing, histories, consumers }: EraseUnsearched): string[] =>
  counting([
    [
      encoded,
      `Not erased: messages that have this key or id encoded as JSON, such as in quotes. ${encodedAdvice}`,
    ],
    [
      keyMissing,
      "Not searched: encrypted bodies and errors whose key is missing. Give it with --module or --config",
    ],
    [
      histories.join(", "),
      "Not searched: the history, which this role may not read and update, in the schemas",
    ],
    [
      consumers.map((name) => cell(name)).join(", "),
      "Not erased: other consumers that have a match, or something that could not be searched. Name each with --consumer",
    ],
  ]);

const withoutKeyText =
  "Not searched: responses, errors, effects or the answers of destinations whose key no history has. Erase this customer's by --text, --tenant or id.";

/** What this search will meet again, whatever the operator does. */
const doubtLines = ({ unsearched, staying }: ErasedMatching): string[] => [
  ...counting([
    [unsearched.damaged, "Not searched: encrypted bodies that do not decrypt with their key"],
    [
      unsearched.notText,
      "Not searched for certain: binary or compressed payloads, also inside Base64. Erase this customer's by --key, --tenant or id",
    ],
    [
      unsearched.withoutId,
      "Not searched: deliveries in quarantine that have no id, key or tenant. Erase those by --text alone",
    ],
    [staying.entities, "Stays: the names of entities of versions() that match"],
    [staying.reasons, "Stays: the reasons of earlier decisions and replays that quote it"],
    [staying.effectKeys, "Stays until a relay has run: the keys of effects that match"],
  ]),
  ...(unsearched.withoutKey ? [withoutKeyText] : []),
];
