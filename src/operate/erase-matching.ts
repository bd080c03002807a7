import { invalidOption } from "../errors.ts";
import { descentOf } from "../message/descent.ts";
import { literalPattern } from "../message/text-search.ts";
import { aFlag, checkOptions, mustBe, type Rule } from "../util/options/option-rules.ts";
import { inHandOfCaller } from "../store/built-work.ts";
import { transaction, type StoreCore } from "../store/connection.ts";
import { historySources } from "../store/history/find-history.ts";
import { detourIn, detourName } from "../store/many-schemas/detour-name.ts";
import { homeOf, isHomeOf } from "../store/many-schemas/home.ts";
import { homeName } from "../store/many-schemas/schema-stores.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { lineageOf } from "../store/replay/find-decisions.ts";
import { mayEraseHistory, type Erased } from "../store/retention/erase.ts";
import { namedEffects } from "../store/retention/find-effects.ts";
import { erasing, lockChain } from "../store/retention/lock-chain.ts";
import { refuseOtherEffects, type ErasedEffect } from "../store/retention/stored-effects.ts";
import * as stored from "../store/retention/erase-found.ts";
import {
  digestsOf,
  findToErase,
  hasRowsWithoutKey,
  type EraseSearch,
  type Matches,
  type Place,
} from "../store/retention/find-to-erase.ts";
import { unnamedEntries } from "../store/retention/kept-by.ts";
import { atMostIn, limitFields, tooMany } from "./admin-fields.ts";
import { checkedDecider } from "./decider.ts";
import { ifAllowed } from "./show-history.ts";
import { requestedWith } from "../store/retention/requested-with.ts";
import { decodes } from "../store/decoded-values.ts";

export interface EraseMatchingOptions {
  /** Nothing is erased if more messages match. Only a dry run can do without it. */
  readonly atMost?: number | undefined;
  /** Erases messages that are not processed yet, too. They are discarded, and never applied. Default false. */
  readonly discard?: boolean | undefined;
  /** Those of the `doubtful` effects in `left` that belong to the matching messages. An empty list says that none does. The result lists the others in `dismissed`. */
  readonly effects?: readonly ErasedEffect[] | undefined;
  /** Says what would be erased and left, and erases nothing. Default false. */
  readonly dryRun?: boolean | undefined;
}

/** What a search could not look into. */
export interface EraseUnsearched {
  /** How many bodies and errors are encrypted with a key that this process lacks. */
  readonly keyMissing: number;
  /** How many bodies do not decrypt with their key. */
  readonly damaged: number;
  /** How many payloads are not UTF-8, or have a part that cannot be read, such as gzip in Base64. */
  readonly notText: number;
  /** How many deliveries in quarantine have no id, so that their key and tenant are unknown. A search for a text alone reads them. */
  readonly withoutId: number;
  /** Set if a search for a key has passed over responses, errors, effects or the answers of destinations, because no history has their key. */
  readonly withoutKey?: true;
  /** How many messages have the key or id only encoded as JSON. They are erased only with the store of a consumer that has `decodeJsonValues`. Missing if none. */
  readonly encoded?: number;
  /** The schemas whose history the database role may not read and update. */
  readonly histories: readonly string[];
  /** The other consumers in these schemas, such as an archive, that have a match or something that could not be searched. */
  readonly consumers: readonly string[];
  /** Whether the consumer has many schemas, and some of them were not searched. */
  readonly otherSchemas: boolean;
}

/** What `eraseMatching` has erased, and what it has not. */
export interface ErasedMatching {
  /** How many messages match, erased or not. An effect or an error that matches without its message counts as one. */
  readonly matched: number;
  /** How many rows were erased. */
  readonly erased: Erased;
  /** What matches and is still there. */
  readonly left: readonly stored.EraseLeft[];
  /** The messages and effects that stay, because they have the text only inside a longer address, number or word. */
  readonly skipped: readonly Omit<stored.EraseLeft, "reason">[];
  /**
   * The `doubtful` effects that stay because `effects` did not name them, and the messages that may have requested them. They do not
   * change `isComplete`. To erase such an effect later, name it to `erase` with its message's id.
   */
  readonly dismissed: readonly stored.EraseLeft[];
  /** What may match, and is still there. */
  readonly unsearched: EraseUnsearched;
  /** What no erasure removes. */
  readonly staying: stored.EraseStaying;
  /** False if something is left, also with another consumer, or if a body, an entry or a history could not be searched. */
  readonly isComplete: boolean;
}

/** What a search has found, before anything is erased. */
export interface ErasePlan extends Pick<ErasedMatching, "matched" | "unsearched"> {
  readonly consumer: string;
  readonly search: EraseSearch;
  /** A name for each of the `matched`. */
  readonly counted: ReadonlySet<string>;
  readonly places: readonly (readonly [Place, Matches])[];
}

/** Each transaction scans some tables, and holds the locks of its messages. */
const partSize = 10_000;

/** Its error does not quote the value, which may be personal data. */
const aWord: Rule = (value, field) => {
  if (typeof value !== "string" || value.trim() === "")
    throw invalidOption(
      `The ${field.replace("search.", "")} to erase is empty, or not a string. Nothing was erased.`,
    );
};

/** Throws `invalid-option` for a search that would match everything. */
export function checkSearch(search: EraseSearch): void {
  checkOptions("search.", search, { text: aWord, key: aWord, tenant: aWord });
  if ((search.text ?? search.key ?? search.tenant) === undefined)
    throw invalidOption("Say what to erase: an id, a text, a key or a tenant.");
}

/** Searches all that a consumer and its corrections keep in these schemas and in their detours, also under its former names. */
export async function planErase(
  stores: readonly StoreCore[],
  consumer: string,
  search: EraseSearch,
): Promise<ErasePlan> {
  checkSearch(search);
  const schemas = stores.map(({ schema }) => schema);
  const tenant = stores.find(({ schema }) => schema !== homeName);
  const home = tenant && (await homeOf(tenant, consumer));
  // Messages move from the schema `inbox` to the others, so it is searched first.
  const atHome = stores.find(({ schema }) => schema === homeName) ?? home?.store;
  const places: [Place, Matches][] = [];
  const [consumers, counted, histories] = [new Set<string>(), new Set<string>(), [] as string[]];
  let [withoutId, withoutKey] = [0, false];
  let otherSchemas = home !== undefined && [homeName, ...home.others].some((one) => !schemas.includes(one));
  for (const store of new Set(atHome === undefined ? stores : [atHome, ...stores])) {
    const isWhole = stores.includes(store);
    const reachesHistory = await transaction(store, mayEraseHistory);
    const keeping = reachesHistory ? (await historySources(store)).map((route) => route.consumer) : [];
    const all = [...new Set([consumer, ...keeping, ...(await stored.consumersIn(store))])];
    const [own = []] = await lineageOf(store, consumer, atHome);
    const detours = own.flatMap((name) => schemas.map((schema) => detourName(name, schema)));
    const isHome = await isHomeOf(store, consumer);
    const corrections = isWhole ? await stored.correctionsOf(store, own) : [];
    // `shop@2` is a projection, and no detour.
    const isOwn = (name: string): boolean =>
      [...own, ...corrections].includes(name) ||
      (isHome && !descentOf(name) && own.includes(detourIn(name)?.consumer ?? name));
    const names = all.filter(isWhole ? isOwn : (name) => detours.includes(name));
    const held = inHandOfCaller(store.schema);
    const inHand = held !== undefined && names.includes(held.consumer) ? held : undefined;
    const place = {
      store,
      names,
      corrections,
      isWhole,
      reachesHistory,
      inHand,
      decodes: decodes(stores[0]!, consumer, "declared"),
    };
    const found = await findToErase(place, search);
    places.push([place, found]);
    for (const name of await matchNames(store, found)) counted.add(`${store.schema} ${name}`);
    if (isHome && tenant === undefined) otherSchemas = true;
    if (!reachesHistory) histories.push(store.schema);
    if (!isWhole) continue;
    for (const name of all.filter((one) => one !== "" && !isOwn(one)))
      if (mayMatch(await findToErase({ ...place, names: [name], inHand: undefined }, search), found))
        consumers.add(name);
    if (search.key !== undefined && reachesHistory)
      withoutKey ||=
        (await ifAllowed(hasRowsWithoutKey(place, { own, tenant: search.tenant }, found))) ?? true;
    if (search.key !== undefined || search.tenant !== undefined)
      for (const name of own)
        withoutId += (await unnamedEntries(store, name)).filter((id) => !found.messages.has(id)).length;
  }
  const unreadable = sum(places.map(([, found]) => found.unreadable));
  const encoded = places.reduce((count, [, found]) => count + found.undecoded.size, 0);
  const unsearched = {
    ...unreadable,
    ...(encoded > 0 && { encoded }),
    withoutId,
    ...(withoutKey && { withoutKey }),
    histories,
    consumers: [...consumers].sort(),
    otherSchemas,
  };
  return { consumer, search, places, counted, matched: counted.size, unsearched };
}

/** Whether a search of another consumer has found more than `own`, or could not read everything. Both find the effects of other producers. */
const mayMatch = ({ messages, effects, errors, undecoded, unreadable }: Matches, own: Matches): boolean =>
  messages.size + errors.length + undecoded.size > 0 ||
  effects.keys().some((name) => !own.effects.has(name)) ||
  Object.values(unreadable).some(Boolean);

/** Those of the named effects that may belong to what was found. For a later run, also those that are erased. */
const fittingEffects = (
  [{ store, reachesHistory, inHand }, found]: ErasePlan["places"][number],
  named: readonly ErasedEffect[],
): Promise<ErasedEffect[]> =>
  erasing(store, async (tx) => {
    const digests = digestsOf([...found.messages.values()]);
    const effects = [...found.effects.values()].flatMap(({ digest }) => digest ?? []);
    const start = { digests, entries: [], effects, reachesHistory, discard: false, inHand };
    const { own } = await lockChain(tx, start, named);
    return [...own, ...(await namedEffects(tx, start, named)).filter((one) => !one.hasContent)];
  });

/** An effect or an error of a message that matches is a part of that message. */
async function matchNames(store: StoreCore, { messages, effects, errors }: Matches): Promise<string[]> {
  const digests = effects.size === 0 ? [] : digestsOf([...messages.values()]);
  const isCounted = new Set(digests);
  const requested = digests.length === 0 ? [] : await transaction(store, (tx) => requestedWith(tx, digests));
  const theirs = new Set(requested.flatMap((one) => one.effects));
  const others = [...effects].flatMap(
    ([name, { id }]) => stored.messageOfEffect(id) ?? (theirs.has(name) ? [] : name),
  );
  // A conflict and the message whose id it has count as one.
  const names = [...messages].map(([name, { digest, owner }]) => digest ?? owner ?? name);
  const more = [...others, ...errors.map(({ of }) => of)].filter((name) => !isCounted.has(name));
  return [...names, ...more];
}

/** Erases what a search has found. Each part commits by itself, and a second run finds what a killed one has left. */
export async function carryOutErase(
  { consumer, search, places, matched, unsearched }: ErasePlan,
  { by, why }: Decider,
  { discard = false, dryRun = false, effects: named }: Omit<EraseMatchingOptions, "atMost">,
): Promise<ErasedMatching> {
  const fitting: ErasedEffect[] = [];
  for (const place of named?.length ? places : []) fitting.push(...(await fittingEffects(place, named!)));
  refuseOtherEffects(named, fitting);
  const { text, key, tenant } = search;
  const decider = { by: without(search, by), why: without(search, why) };
  const subject = { consumer, tenant, text: text && "erased", key: key && "erased" };
  const choice = {
    decision: { kind: "erase", queue: consumer, subject },
    sought: search,
    discard,
    dryRun,
    named,
  };
  const erased: Erased[] = [{ bodies: 0, quarantine: 0, responses: 0, attempts: 0, effects: 0 }];
  const left = new Map<string, stored.EraseLeft>();
  const dismissed = new Map<string, stored.EraseLeft>();
  const staying: stored.EraseStaying[] = [];
  for (const [place, found] of places) {
    const [messages, effects] = [[...found.messages.values()], [...found.effects.values()]];
    const errors = [...new Set(found.errors.map(({ error }) => error))];
    for (let at = 0; at < Math.max(messages.length, effects.length, errors.length); at += partSize) {
      const cut = <One>(all: readonly One[]): readonly One[] => all.slice(at, at + partSize);
      const part = { messages: cut(messages), effects: cut(effects), errors: cut(errors), ...choice };
      const done = await stored.erasePart(place, { ...part, matching: found.effects }, decider);
      erased.push(done.erased);
      for (const one of done.left) left.set(one.destination ? JSON.stringify(one) : `${left.size}`, one);
      for (const one of done.dismissed) dismissed.set(JSON.stringify(one), one);
    }
    for (const id of found.inHand)
      left.set(`${left.size}`, { reason: "unprocessed", schema: place.store.schema, id });
    for (const form of dryRun ? [] : [key, ...found.encodedKeys])
      await stored.eraseMentions(place, { text, key: form });
    staying.push(await stored.countStaying(place, search));
  }
  const { otherSchemas: _, histories, consumers, ...counts } = unsearched;
  const isComplete =
    left.size + histories.length + consumers.length === 0 &&
    !lacksTenants({ places, unsearched }) &&
    !Object.values(counts).some(Boolean);
  const skipped = places.flatMap(skippedIn);
  return {
    matched,
    erased: sum(erased),
    left: [...left.values()],
    skipped,
    dismissed: [...dismissed.values()],
    unsearched,
    staying: sum(staying),
    isComplete,
  };
}

/** To name some tenants' schemas is a choice, but the schema `inbox` alone has hardly any of their messages. */
export const lacksTenants = ({ places, unsearched }: Pick<ErasePlan, "places" | "unsearched">): boolean =>
  unsearched.otherSchemas && places.every(([{ store }]) => store.schema === homeName);

const skippedIn = ([
  { store },
  { containing, messages, effects },
]: ErasePlan["places"][number]): ErasedMatching["skipped"] =>
  [...containing]
    .filter(
      ([name, { id }]) =>
        name !== "" &&
        !messages.has(name) &&
        !effects.has(name) &&
        !messages.has(stored.messageOfEffect(id) ?? ""),
    )
    .map(([, { queue, id, entry }]) => ({
      schema: store.schema,
      ...(id === undefined ? { entry } : { id }),
      ...(queue.startsWith(">") && { destination: queue.slice(1) }),
    }));

/** `Admin.eraseMatching`. */
export async function eraseMatching(
  store: StoreCore,
  { consumer, search, options }: { consumer: string; search: EraseSearch; options: EraseMatchingOptions },
  decider: Decider,
): Promise<ErasedMatching> {
  checkOptions("eraseMatching: ", options, {
    ...limitFields,
    discard: aFlag,
    effects: mustBe("a list", Array.isArray),
  });
  const checked = checkedDecider(decider);
  const atMost = atMostIn(options, "eraseMatching needs atMost: how many messages may match.");
  const plan = await planErase([store], consumer, search);
  if (plan.matched <= atMost) return carryOutErase(plan, checked, options);
  throw tooMany(`${plan.matched} messages`, atMost, "erased");
}

/** A reason such as "jane@example.com has asked" would keep what is being erased. */
const without = ({ text, key }: EraseSearch, said: string): string =>
  [text, key].reduce<string>((rest, word) => {
    const literal = word && word.length <= rest.length && literalPattern(word);
    return literal
      ? rest.replace(new RegExp(`(?<![\\p{L}\\d])${literal}(?![\\p{L}\\d])`, "giu"), "(erased)")
      : rest;
  }, said);

function sum<Counts extends object>(all: readonly Counts[]): Counts {
  const total: Record<string, number> = {};
  for (const [name, count] of all.flatMap((one) => Object.entries(one) as [string, number][]))
    total[name] = (total[name] ?? 0) + count;
  return total as Counts;
}
