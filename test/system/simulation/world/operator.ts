import type { InboxError, QuarantineRow } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import { checkQuarantined, checkRefused, noteLate } from "../check/decisions.ts";
import { lineOf } from "../check/effects.ts";
import { cameSecond, wasReopened } from "../check/excuses.ts";
import { consumer, isOurs, now, routeName, type Body, type EffectBody } from "../protocol.ts";
import { effectName, type Sent } from "./journal.ts";
import type { World } from "./world.ts";

export const decider = { by: "ann", why: "the simulation" };

/** The simulation's receivers never forget a key, so a retry is always safe. */
const answering = { ...decider, notArrived: true };

/** An entry in quarantine, and what it is a copy of. */
export interface Entry {
  readonly schema: string;
  readonly row: QuarantineRow;
  readonly message: Sent | undefined;
  readonly effect: EffectBody | undefined;
  /** Whether it holds the operator's repair, which has failed in its turn. */
  readonly isRepair?: boolean;
}

type Choice = "retry" | "apply" | "repair" | "discard" | "give an id to";

const known = new WeakMap<World, Map<string, Entry>>();

/** The open entries of the consumer and the destinations. */
export async function openEntries(world: World): Promise<Entry[]> {
  if (!known.has(world)) known.set(world, new Map());
  const entries = known.get(world)!;
  const found: Entry[] = [];
  for (const schema of world.database.schemas) {
    const rows = await world.admin(schema).listQuarantine({ status: "open", limit: 1_000 });
    noteLate(world.journal, rows);
    for (const row of rows) {
      if (row.consumer !== undefined && !isOurs(row.consumer)) continue;
      // See payouts.ts.
      if (row.destination === "payouts") continue;
      const name = `${schema} ${row.id}`;
      const entry = entries.get(name) ?? (await examine(world, schema, row));
      if (entry !== undefined) found.push(entries.getOrInsert(name, entry));
    }
  }
  return found;
}

/** An entry may only name a route by which its message was sent. It names none until a process has reported its routes. */
function checkRoute({ journal }: World, { route, messageId }: QuarantineRow): void {
  if (route === undefined || messageId === undefined) return;
  const ways = [...journal.sent.values()]
    .filter(({ body }) => body.id === messageId)
    .map(({ way }) => routeName(way));
  // A repair may have given it an id that was never sent.
  if (ways.length > 0)
    journal.expect(
      "an explanation is true",
      ways.includes(route),
      `the entry names the route ${route}`,
      messageId,
    );
}

/** Reads a new entry, and checks that it had a reason to be made. `undefined`: its sender has just repeated the webhook. */
async function examine(world: World, schema: string, row: QuarantineRow): Promise<Entry | undefined> {
  const { journal } = world;
  const shown = await world.admin(schema).entry(row.id);
  if (shown === undefined && journal.original(row.messageId ?? "")?.way === "http") return undefined;
  const { body } = shown!;
  const text = Buffer.from(body?.payload ?? []).toString();
  if (row.destination !== undefined) {
    const effect = JSON.parse(text) as EffectBody;
    journal.note(`${effectName(effect)} is in quarantine: ${row.code}`, effect.of);
    checkRefused(journal, effect, row);
    return { schema, row, message: undefined, effect };
  }
  // A repaired payload was never sent.
  const message =
    journal.sent.get(text) ?? journal.originals().find(({ body }) => body.id === row.messageId)!;
  journal.note(`${message.role} ${message.body.id} is in quarantine: ${row.code}`, message.body.id);
  checkQuarantined(world, message, row);
  checkRoute(world, row);
  return { schema, row, message, effect: undefined, isRepair: text === repairOf(message.body).payload };
}

/** Decides about entries. Without `lastWord` it leaves some, and retries some in vain. Resolves with those that it decided. */
export async function decide(world: World, random: Random, lastWord: boolean): Promise<Entry[]> {
  const isOtherEvent = ({ message }: Entry): boolean => message?.body.event !== undefined;
  const entries = (await openEntries(world)).filter(
    (entry) => lastWord || random.chance(0.7) || isOtherEvent(entry),
  );
  for (const entry of entries) {
    const kind =
      entry.row.code === "late" ? await chooseForLate(world, entry) : choose(entry, random, lastWord);
    noteDecision(world, entry, kind);
    const refusal = await refusalOf(world, carryOut(world, entry, kind));
    // An operator who is told that a conflict was dealt with discards it.
    if (kind === "give an id to" && refusal !== undefined)
      await refusalOf(world, carryOut(world, entry, "discard"));
    else if (refusal !== undefined && !cameSecond(refusal) && !wasReopened(refusal, entry.message))
      throw refusal;
    // docs/operations/repairs.md: a malformed delivery can be discarded until it has been read.
    if (refusal === undefined && entry.row.code !== "malformed" && world.setup.rough && random.chance(0.3))
      await decideAgain(world, entry, kind);
  }
  return entries;
}

export function noteDecision({ journal }: World, { row, effect, message }: Entry, kind: Choice): void {
  const name = effect ? effectName(effect) : `${message!.role} ${message!.body.id}`;
  journal.note(`operator: ${kind} ${name}`, effect?.of ?? message!.body.id);
  if (message === undefined) {
    journal.record({
      kind: kind === "retry" ? "retry" : "removal",
      subject: name,
      line: lineOf(effect!, row.key),
    });
    return;
  }
  message.decidedAt ??= now();
  journal.record({ kind: "decision", subject: message.body.id, line: message.body.key });
}

/** Resolves with the product's refusal, if there is one. */
export const refusalOf = ({ release }: World, attempt: Promise<unknown>): Promise<InboxError | undefined> =>
  attempt.then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof release.product.core.InboxError) return error;
      throw error;
    },
  );

/** A colleague comes second, and wants the opposite. */
async function decideAgain(world: World, { schema, row }: Entry, first: Choice): Promise<void> {
  const second = first === "discard" ? "retry" : "discard";
  const refusal = await refusalOf(world, world.admin(schema).decide(second, row.id, decider));
  world.journal.expect(
    "the first decision counts",
    refusal !== undefined,
    `${second} after ${first}`,
    row.messageId,
  );
}

const queueOf = ({ consumer, destination }: QuarantineRow): string | undefined => consumer ?? destination;

/** Retries all entries with the code of one, as docs/quarantine.md shows. The first try has a wrong number. */
export async function decideMany(world: World, random: Random): Promise<string | undefined> {
  const codes = ["handler-rejected", "attempts-exhausted", "destination-refused"];
  const entries = (await openEntries(world)).filter(({ row }) => codes.includes(row.code));
  if (entries.length === 0) return undefined;
  const { schema, row } = random.pick(entries);
  const filter = {
    code: row.code,
    ...(row.consumer ? { consumer: row.consumer } : { destination: row.destination }),
  };
  const admin = world.admin(schema);
  const expected = await admin.countQuarantine(filter, "retry", { notArrived: true });
  const wrong = await refusalOf(
    world,
    admin.decideMany("retry", filter, { ...decider, expected: expected + 1_000 }),
  );
  world.journal.expect(
    "a decision about many needs their number",
    wrong?.code === "count-changed",
    `${wrong?.code}`,
  );
  for (const entry of await openEntries(world))
    if (entry.schema === schema && entry.row.code === row.code && queueOf(entry.row) === queueOf(row))
      noteDecision(world, entry, "retry");
  const refusal = await refusalOf(world, admin.decideMany("retry", filter, { ...answering, expected }));
  if (refusal !== undefined && refusal.code !== "count-changed") throw refusal;
  return `${expected} with ${row.code}${refusal ? ", refused" : ""}`;
}

/** Finds out whether a late message was applied, as docs/operations/retention.md says. */
async function chooseForLate({ database }: World, { row, message }: Entry): Promise<Choice> {
  const { role, decision, body, repairedAs } = message!;
  if (row.messageId === repairedAs) return "apply";
  const isBooked = (await database.bookings()).some(({ by, id }) => by === consumer && id === body.id);
  return role !== "original" || isBooked || decision !== undefined ? "discard" : "apply";
}

function choose({ schema, row, message }: Entry, random: Random, lastWord: boolean): Choice {
  if (row.messageId !== undefined && row.messageId === message?.repairedAs) return "retry";
  // docs/advanced/many-schemas.md: one schema does not know of a repair in the other, so the operator must look there.
  if (row.code === "payload-conflict" && (message?.repairedIn ?? schema) !== schema) return "discard";
  // docs/reference/errors.md advises that for another event. The operator does not remember having done it before.
  if (row.code === "payload-conflict" && message?.body.event !== undefined && !lastWord)
    return "give an id to";
  if (row.code === "malformed") return "retry";
  if (row.code.endsWith("-conflict") || (message !== undefined && message.role !== "original"))
    return "discard";
  const isBad =
    message?.decision === undefined && ["poison", "deadly", "stubborn"].includes(message?.body.nature ?? "");
  if (!isBad) return random.chance(mayHaveArrived(row) ? 0.5 : 0.15) ? "discard" : "retry";
  return !lastWord && random.chance(0.2) ? "retry" : random.pick(["repair", "discard"] as const);
}

const repairedAmount = ({ amount }: Body): number => amount + 1_000;

/** How the operator repairs a message. */
export const repairOf = (body: Body): { readonly payload: string } => ({
  payload: JSON.stringify({ ...body, nature: "sound", amount: repairedAmount(body) }),
});

const mayHaveArrived = ({ destination, code, error }: QuarantineRow): boolean =>
  destination !== undefined &&
  (code === "destination-unclear" || code === "crashed" || error.includes("may have arrived"));

/** Asks the destination about an effect, and records its answer. */
export async function settleEffect(world: World, { schema, row, effect }: Entry): Promise<void> {
  const { journal } = world;
  const name = effectName(effect!);
  const arrived = journal.calls.some((call) => call.arrived && effectName(call.effect) === name);
  journal.note(`operator: ${name} has ${arrived ? "arrived" : "not arrived"}`, effect!.of);
  // A check may look between the commit and its answer.
  if (arrived) journal.settledEffects.add(name);
  await world.admin(schema).settle(row.id, { arrived }, decider);
  if (!arrived && !journal.resentAt.has(name)) journal.discardedEffects.add(name);
}

async function carryOut(world: World, entry: Entry, kind: Choice): Promise<void> {
  const { schema, row, message, effect, isRepair } = entry;
  const admin = world.admin(schema);
  if (kind === "repair") {
    await admin.repair(row.id, repairOf(message!.body), decider);
    message!.decision = { kind, amount: repairedAmount(message!.body) };
    return;
  }
  if (kind === "give an id to") {
    const id = `${message!.body.event}-${row.id}`;
    await admin.repair(row.id, { id }, decider);
    message!.repairedAs ??= id;
    message!.repairedIn ??= schema;
    return;
  }
  if (kind === "discard" && mayHaveArrived(row) && Object.hasOwn(admin, "settle"))
    return settleEffect(world, entry);
  await admin.decide(kind, row.id, kind === "discard" ? decider : answering);
  if (kind !== "discard") return;
  // Without ids, a copy of a repaired message gets an entry of its own. The repair stays applied.
  if (world.setup.protect !== "ids" && message?.decision?.kind === "repair" && !isRepair) return;
  // docs/operations/resending.md: an effect that was sent stays sent, even if its resend fails.
  if (effect !== undefined && world.journal.resentAt.has(effectName(effect))) return;
  if (effect !== undefined) world.journal.discardedEffects.add(effectName(effect));
  // Discarding a copy changes nothing about the original.
  else if (message!.role !== "original" || !["payload-conflict", "late"].includes(row.code))
    message!.decision = { kind };
}
