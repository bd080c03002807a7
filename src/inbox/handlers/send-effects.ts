import { ignore, InboxError } from "../../errors.ts";
import { showValue } from "../../message/show-value.ts";
import type { NewEffect } from "../../store/effects/effect.ts";
import { statement, type QueryResult } from "../../store/statement.ts";
import type { Batch, Item } from "../item.ts";
import type { SentStatement, Stage } from "./run-handlers.ts";

/** Stores all effects that the handlers of a transaction asked for. The answers are not waited for. */
export async function sendEffects({ tx, effects, statements }: Stage, items: Batch): Promise<void> {
  const { bundles, single } = effects.toStore(tx.bundleEffects !== undefined);
  for (const bundle of bundles) statements.push(sent(tx.bundleEffects!(bundle), undefined));
  if (single.length === 0) return;
  const { conflict } = await tx.sendEffects(single);
  let atFault: Item | undefined;
  const answer = conflict.then((digest): QueryResult => {
    if (digest === undefined) return { rows: [], rowCount: null, command: "SELECT" };
    const index = effects.indexOf(digest);
    atFault = index === undefined ? undefined : items[index];
    throw effectConflict(single.find((effect) => effect.digest === digest));
  });
  statements.push(sent(answer, () => atFault));
}

function sent(answer: Promise<QueryResult>, atFault: SentStatement["atFault"]): SentStatement {
  answer.catch(ignore);
  return { statement: statement("outbox"), answer, atFault, ofHandler: false };
}

const effectConflict = (effect: NewEffect | undefined): InboxError =>
  new InboxError(
    "effect-conflict",
    `The effect ${showValue(effect?.id)} was asked for before with another payload.`,
  );
