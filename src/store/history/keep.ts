import { scopeIn } from "../../message/id-scope.ts";
import { identityDigest } from "../../message/identity.ts";
import { textArray } from "../array.ts";
import type { StoreFacts } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import type { StoredMessage } from "../queue/stored-message.ts";
import { storedParameters } from "../queue/stored-parameters.ts";
import type { Statement } from "../statement.ts";
import type { ConsumerName } from "../store.ts";

/** What a route did with a message in its history. `ignored`: no handler took it. */
export type HistoryOutcome = "applied" | "ignored";

/** Messages of one route and one transaction, in the order in which they were handled. */
export interface Handled extends ConsumerName {
  readonly source: string;
  readonly outcome: HistoryOutcome;
  readonly messages: readonly StoredMessage[];
}

const keepSql = `
select inbox.keep_history($1::text, $2::text, $3::text, $4::text, $5::text::uuid[], $6::text::text[], $7::text::text[], $8::text::text[],
                          $9::text::bytea[], $10::text::text[], $11::text::text[], $12::text::text[], $13::text::text[], $14::text::text[],
                          $15::text::bytea[], $16::text::text[], $17::text::text[])::text`;

/** The statement that adds messages to the history. Rejects with `payload-key-missing` if it cannot encrypt them. */
export async function historyStatement(
  { schema, sealer }: StoreFacts,
  { consumer, source, handlerVersion, outcome, messages }: Handled,
): Promise<Statement> {
  // The origin is among the headers, and all messages have the same source.
  const parameters = (await storedParameters(sealer, consumer, messages)).slice(0, -2);
  return {
    text: inSchema(keepSql, schema),
    values: [
      consumer,
      source,
      handlerVersion,
      outcome,
      ...parameters,
      textArray(messages.flatMap((one) => firstNames(consumer, one))),
    ],
  };
}

/** A message is ignored under its first id, and may be applied under its second. That is the first one, a colon and its scope. */
function firstNames(
  consumer: string,
  { tenant, producer, id, fingerprint: { mode } }: StoredMessage,
): readonly string[] {
  if (scopeIn(mode) === undefined) return [];
  const firstIds = [...id.matchAll(/:/g)].map(({ index }) => id.slice(0, index));
  return firstIds.map((first) => identityDigest(consumer, { tenant, producer, id: first }) + mode);
}
