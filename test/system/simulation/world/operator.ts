import type { QuarantineRow } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import { checkQuarantined, noteLate } from "../check/decisions.ts";
import { consumer, type Body, type EffectBody } from "../protocol.ts";
import { effectName, type Sent } from "./journal.ts";
import type { World } from "./world.ts";

export const decider = { by: "ann", why: "the simulation" };

/** An entry in quarantine, and what it is a copy of. */
export interface Entry {
  readonly schema: string;
  readonly row: QuarantineRow;
  readonly message: Sent | undefined;
  readonly effect: EffectBody | undefined;
}

type Choice = "retry" | "apply" | "repair" | "discard";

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
      if (row.consumer !== undefined && row.consumer !== consumer) continue;
      const name = `${schema} ${row.id}`;
      if (!entries.has(name)) entries.set(name, await examine(world, schema, row));
      found.push(entries.get(name)!);
    }
  }
  return found;
}

/** Reads a new entry, and checks that it had a reason to be made. */
async function examine(world: World, schema: string, row: QuarantineRow): Promise<Entry> {
  const { journal } = world;
  const { body } = (await world.admin(schema).entry(row.id))!;
  const text = Buffer.from(body?.payload ?? []).toString();
  if (row.destination !== undefined) {
    const effect = JSON.parse(text) as EffectBody;
    journal.note(`${effectName(effect)} is in quarantine: ${row.code}`, effect.of);
    return { schema, row, message: undefined, effect };
  }
  // A repaired payload was never sent.
  const message =
    journal.sent.get(text) ?? journal.originals().find(({ body }) => body.id === row.messageId)!;
  journal.note(`${message.role} ${message.body.id} is in quarantine: ${row.code}`, message.body.id);
  checkQuarantined(journal, message, row);
  return { schema, row, message, effect: undefined };
}

/** Decides about entries. Without `lastWord` it leaves some, and retries some in vain. Resolves with how many it decided. */
export async function decide(world: World, random: Random, lastWord: boolean): Promise<number> {
  const entries = (await openEntries(world)).filter(() => lastWord || random.chance(0.7));
  for (const entry of entries) {
    const kind =
      entry.row.code === "late" ? await chooseForLate(world, entry) : choose(entry, random, lastWord);
    world.journal.decisions++;
    world.journal.note(
      `operator: ${kind} ${entry.effect ? effectName(entry.effect) : `${entry.message!.role} ${entry.message!.body.id}`}`,
      entry.effect?.of ?? entry.message!.body.id,
    );
    await carryOut(world, entry, kind).catch((error: unknown) => {
      // A copy from the broker may have been faster.
      if (
        !["already-decided", "already-applied", "already-waiting"].includes(
          (error as { code?: string }).code ?? "",
        )
      )
        throw error;
    });
  }
  return entries.length;
}

/** Finds out whether a late message was applied, as docs/retention.md says. */
async function chooseForLate({ database }: World, { message }: Entry): Promise<Choice> {
  const { role, decision, body } = message!;
  const isBooked = (await database.bookings()).some(({ by, id }) => by === consumer && id === body.id);
  return role !== "original" || isBooked || decision !== undefined ? "discard" : "apply";
}

function choose({ row, message }: Entry, random: Random, lastWord: boolean): Choice {
  if (row.code.endsWith("-conflict") || (message !== undefined && message.role !== "original"))
    return "discard";
  const isBad = message?.decision === undefined && ["poison", "deadly"].includes(message?.body.nature ?? "");
  if (!isBad) return random.chance(0.15) ? "discard" : "retry";
  return !lastWord && random.chance(0.2) ? "retry" : random.pick(["repair", "discard"] as const);
}

const repairedAmount = ({ amount }: Body): number => amount + 1_000;

/** How the operator repairs a message. */
export const repairOf = (body: Body): { readonly payload: string } => ({
  payload: JSON.stringify({ ...body, nature: "sound", amount: repairedAmount(body) }),
});

async function carryOut(world: World, { schema, row, message, effect }: Entry, kind: Choice): Promise<void> {
  const admin = world.admin(schema);
  if (kind === "repair") {
    await admin.repair(row.id, repairOf(message!.body), decider);
    message!.decision = { kind, amount: repairedAmount(message!.body) };
    return;
  }
  await admin.decide(kind, row.id, decider);
  if (kind !== "discard") return;
  if (effect !== undefined) world.journal.discardedEffects.add(effectName(effect));
  // Discarding a copy changes nothing about the original.
  else if (message!.role !== "original" || !["payload-conflict", "late"].includes(row.code))
    message!.decision = { kind };
}
