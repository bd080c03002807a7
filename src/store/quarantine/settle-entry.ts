// An operator has asked a destination about an effect in quarantine, and ends the effect as the answer says.
import { InboxError } from "../../errors.ts";
import { onlyValue, transaction, type Connection, type StoreCore } from "../connection.ts";
import { reportArrived } from "../effects/result-messages.ts";
import { resultLimit } from "../effects/settle.ts";
import { lookAgain } from "../queue/parked.ts";
import { safeText } from "../safe-text.ts";
import { carryOutOne, entryMissing, obstacleTo } from "./decide.ts";
import { insertDecision, type Decider } from "./decision.ts";
import { endDoubt, lockEntry } from "./unanswered.ts";

/** What a destination has said about an effect. */
export interface Settlement {
  readonly arrived: boolean;
  /** The result of an effect that has arrived, as valid JSON. It stays text, so that no integer is rounded. */
  readonly resultJson?: string | undefined;
}

/** By primary keys. */
const effectSql = `
select w.position::text as "position", w.digest::text as digest, w.queue, w.tenant, w.producer, w.message_id as id,
       w.payload_key_id is not null as "isSealed"
  from inbox.waiting w where w.position = (select q.position from inbox.quarantine q where q.id = $1::text::bigint)`;

type EffectRow = Readonly<Record<"position" | "digest" | "queue" | "tenant" | "producer" | "id", string>>;

const keepsSql = "select inbox.keeps_effects($1::text)";
const keepSql = "select inbox.keep_effects(array[$1::text::bigint], '{sent}', null, false)";

const attemptSql = `
insert into inbox.attempt (position, digest, queue, outcome, tenant, producer, message_id, code, result)
values ($1::text::bigint, $2::text::uuid, $3::text, 'sent', $4::text, $5::text, $6::text, 'settled', $7::text)`;

/** By primary key. */
const closeSql = `
update inbox.quarantine q set status = 'settled', decision_id = $2::text::bigint, decided_at = statement_timestamp()
 where q.id = $1::text::bigint`;

/** By primary key. */
const deleteSql = "delete from inbox.waiting w where w.position = $1::text::bigint";

/** Records the answer, and ends the effect as sent or as discarded. Resolves with the decision's id. A crash before the commit changes nothing. */
export async function settleEntry(
  store: StoreCore,
  id: string,
  { arrived, resultJson }: Settlement,
  decider: Decider,
): Promise<string> {
  // No transaction waits for a key.
  const sealer = resultJson === undefined ? store.sealer : ((await store.sealer.withKey?.()) ?? store.sealer);
  return transaction(store, async (connection) => {
    await lockEntry(connection, id);
    const obstacle = await obstacleTo(connection, "discard", id);
    if (obstacle !== undefined) throw obstacle;
    const subject = arrived ? { id, arrived } : { id, notArrived: true };
    const decision = await insertDecision(connection, decider, { kind: "settle", subject, matched: 1 });
    if (arrived) await endAsSent({ ...connection, sealer }, { id, decision }, resultJson);
    else {
      await endDoubt(connection, { id, decision });
      await carryOutOne(connection, "discard", { id, decision });
    }
    return decision;
  });
}

/** Does what the function `settle` does for a relay. */
async function endAsSent(
  tx: Connection,
  { id, decision }: Readonly<Record<"id" | "decision", string>>,
  resultJson: string | undefined,
): Promise<void> {
  const [effect] = await tx.rows<EffectRow & { readonly isSealed: boolean }>(effectSql, [id]);
  if (effect === undefined) throw entryMissing(id);
  if (resultJson !== undefined && effect.isSealed && !tx.sealer.seals)
    throw new InboxError(
      "payload-key-missing",
      `Entry ${id} is encrypted, so its result must be encrypted too. Run this with the consumer's module: --module FILE.`,
    );
  const { position, digest, queue, tenant, producer } = effect;
  await reportArrived(tx, position, resultJson);
  if (await onlyValue<boolean>(tx.rows(keepsSql, [queue]))) await tx.rows(keepSql, [position]);
  const result = resultJson && (await tx.sealer.sealText(safeText(attemptText(resultJson), resultLimit)));
  await tx.rows(attemptSql, [position, digest, queue, tenant, producer, effect.id, result]);
  await tx.rows(closeSql, [id, decision]);
  // The function finds the slot and the key by the row, so it comes first. The slot stays locked until the commit.
  await lookAgain(tx, [position]);
  await tx.rows(deleteSql, [position]);
}

/** A relay stores the result of `sent("po_1")` without quotes. */
const attemptText = (json: string): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);
