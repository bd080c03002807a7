import { InboxError } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import { showValue } from "../../message/show-value.ts";
import type { NewEffect } from "../../store/effects/effect.ts";
import type { LaneTransaction } from "../../store/ledger/lane-transaction.ts";
import type { QueryResult, Statement } from "../../store/statement.ts";
import type { DryRunEffect, DryRunStatement } from "./dry-run.ts";
import { holdsSeveral, sqlOutline } from "../../orm/sql-outline.ts";
import { controlsTransaction } from "../handlers/transaction-control.ts";

/** A transaction that records what is sent through it. */
export interface Recording {
  readonly transaction: LaneTransaction;
  readonly statements: readonly DryRunStatement[];
  readonly effects: readonly DryRunEffect[];
  /** The error of the first statement that was refused because it might end the transaction. */
  refused(): InboxError | undefined;
}

/** `showsValues`: whether values are recorded as they are, instead of their kinds and lengths. */
export function recordTransaction(tx: LaneTransaction, showsValues: boolean): Recording {
  const statements: DryRunStatement[] = [];
  const effects: DryRunEffect[] = [];
  let refused: InboxError | undefined;

  function query<Row>(statement: Statement): Promise<QueryResult<Row>> {
    const { text, values = [] } = statement;
    const line: { -readonly [Key in keyof DryRunStatement]: DryRunStatement[Key] } = {
      text,
      values: values.map((value) => (showsValues ? shown(value) : kindOf(value))),
    };
    statements.push(line);
    if (controlsTransaction(text) || holdsSeveral(sqlOutline(text))) {
      refused ??= new InboxError(
        "invalid-handler",
        "A dry run sends one statement at a time, and none that ends its transaction.",
      );
      line.error = refused.message;
      return Promise.reject(refused);
    }
    const answer = tx.query<Row>(statement);
    answer.then(
      ({ command, rowCount }) => Object.assign(line, { command, rowCount }),
      (error: unknown) => (line.error = errorToStore(error)),
    );
    return answer;
  }

  const effectOf = ({ destination, id, key, type, payload }: NewEffect): DryRunEffect => ({
    destination,
    id,
    key,
    type,
    payload: showsValues ? bodyOf(payload) : kindOf(payload),
  });

  return {
    statements,
    effects,
    refused: () => refused,
    transaction: {
      ...tx,
      query,
      sendEffects(list) {
        effects.push(...list.map(effectOf));
        return tx.sendEffects(list);
      },
      // The database reports a conflict only for effects that are stored one by one.
      bundleEffects: undefined,
    },
  };
}

const bodyOf = (payload: Uint8Array | null): string =>
  payload === null ? "null" : showValue(Buffer.from(payload).toString(), 2_000);

const shown = (value: unknown): string =>
  value instanceof Date ? value.toISOString() : showValue(value, 200);

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return "null";
  if (typeof value === "string") return `a text of ${value.length}`;
  if (value instanceof Date) return "a time";
  if (value instanceof Uint8Array) return `${value.byteLength} bytes`;
  return Array.isArray(value) ? `an array of ${value.length}` : `a ${typeof value}`;
}
