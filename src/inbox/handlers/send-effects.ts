import { ignore } from "../../errors.ts";
import { effectConflict } from "../../outbox/effect-conflict.ts";
import type { NewEffect } from "../../store/effects/effect.ts";
import { knownEffects } from "../../store/effects/known-effects.ts";
import { BuiltStatement, type QueryResult } from "../../store/statement.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { descentOf } from "../../message/descent.ts";
import { asSentBefore, failingIfEndedUnsent } from "./effect-relatives.ts";
import { setTimers } from "./handler-timers.ts";
import type { SentStatement, Stage } from "./run-handlers.ts";

/** Stores all effects and timers that the handlers of a transaction asked for. */
export async function sendEffects(context: LaneContext, stage: Stage, items: Batch): Promise<void> {
  await storeEffects(context, stage, items);
  const timers = stage.effects.timers();
  if (timers.length > 0) await setTimers(stage.tx, timers, { isEarly: false });
}

/** The answers are not waited for. */
async function storeEffects(
  context: LaneContext,
  { tx, effects, statements }: Stage,
  items: Batch,
): Promise<void> {
  const descent = descentOf(context.name.consumer);
  // Other versions would not find an effect in a bundle.
  const { bundles, single: own } = effects.toStore(tx.bundleEffects !== undefined && descent === undefined);
  for (const bundle of bundles) statements.push(sent("outbox", tx.bundleEffects!(bundle), undefined));
  if (own.length === 0) return;
  const itemOf = (effect: NewEffect | undefined): Item | undefined => {
    const index = effect && effects.indexOf(effect.digest);
    return index === undefined ? undefined : items[index];
  };
  const requested = own.map((effect) => ({ effect, item: itemOf(effect) }));
  const single = (await asSentBefore(context, tx, requested)).map((effect, at) =>
    effects.cancelled.has(own[at]!.digest) ? effect : failingIfEndedUnsent(context.name.consumer, effect),
  );
  const { onKnown } = context.settings.outbox;
  if (onKnown !== undefined)
    for (const digest of await knownEffects(tx, context.store.schema, single)) onKnown(digest);
  const { conflict } = await tx.sendEffects(single);
  let atFault: Item | undefined;
  const answer = conflict.then((digest): QueryResult => {
    if (digest === undefined) return { rows: [], rowCount: null, command: "SELECT" };
    const at = single.findIndex((effect) => effect.digest === digest);
    atFault = itemOf(own[at]);
    throw effectConflict(single[at]);
  });
  statements.push(sent("outbox", answer, () => atFault));
}

/** A statement of the inbox whose answer is still on the way. */
export function sent(
  name: string,
  answer: Promise<QueryResult>,
  atFault: SentStatement["atFault"],
): SentStatement {
  answer.catch(ignore);
  return { statement: new BuiltStatement(name, []), answer, atFault, ofHandler: false };
}
