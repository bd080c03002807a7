/*
 * The code of every error, with its meaning. `npm run docs` writes `docs/reference/errors.md` from these lists. Codes are a public
 * contract: never rename one, and never give one a second meaning.
 */
import type { RetryableCode } from "../errors.ts";

/** After these, the same call may succeed later without any change. */
const retryable: Record<RetryableCode, string> = {
  "floating-query":
    "A handler ended while one of its queries was still running, so it was rolled back. Await every query.",
  "dropped-work":
    "A handler of a declared consumer built a statement, a write of its ORM, quarantine(…) or retryIn(…), and neither ran nor returned it. Or it returned an error, a function or plain SQL. The handler was rolled back. The message says what to change.",
  "swallowed-error":
    "A handler caught the error of a query and went on, but PostgreSQL had already aborted the transaction. Let the error through, or use a savepoint.",
  "unexpected-row-count":
    'An update or delete changed no row, or a statement did not change the number of rows given to expecting(…). The handler was rolled back. If no row is fine, add .expecting("any").',
  "commit-refused": "The server answered COMMIT with ROLLBACK. Nothing was committed.",
  "commit-unknown":
    "The connection ended before the server answered COMMIT. When the message is delivered again, the inbox finds out whether it was applied.",
  "connection-lost": "The connection to the database ended inside the transaction. Nothing was committed.",
  "store-unavailable": "The inbox could not connect to its database.",
  busy: "Another process is handling the same message, or a handler still has its key.",
  "transaction-conflict": "The transaction met too many deadlocks or serialization failures.",
  "deliver-again": "A call has neither applied nor stored a message. Do not acknowledge it. See the cause.",
  "handler-failed": "The handler threw an error, and was rolled back. The code is stored with the attempt.",
  "handler-timeout": "The handler took longer than handlerTimeoutMs. Its changes were rolled back.",
  "handler-deferred":
    "The handler returned retryIn(…), or a message from a route destination waits for an earlier one.",
  "webhook-failing":
    "A stored webhook has used up its attempts, or fails while later webhooks with its key work. The inbox retries it for three days, with a delay that grows to an hour, as its sender would have done. Then it goes to quarantine.",
  "consumer-failing":
    "The handler failed while nearly every message did. This does not use up an attempt. The message is tried again when the handler works.",
  "consumer-paused":
    "Someone has paused this consumer or this route, so the handler did not run. Deliver the message again after inbox resume.",
  interrupted:
    "The process was stopping, so the handler's changes were rolled back. This does not use up an attempt.",
  "lease-lost":
    "Another worker took over the waiting messages of this one. The changes were rolled back, and the other worker handles them.",
  "log-lost":
    "Another process took over the partition that the message came from. The changes were rolled back, and the other process handles it.",
  "log-gap": "A record arrived before the one in front of it was applied. It waits for that one.",
  "payload-key-missing":
    "The key that encrypts stored messages is not available. Nothing was stored or acknowledged.",
  "count-changed":
    "The filter does not match the expected number of entries. Nothing was decided. Check the list and try again.",
  "not-caught-up": "The consumer cannot be retired yet: its successor has not applied all of its messages.",
  "decoder-unavailable":
    "A decoder could not reach its schema registry. The message waits, and uses up no attempt.",
  "handler-missing":
    "Another release has stored the message for a handler, and this one ignores its type. The message waits, and uses up no attempt.",
  "provider-missing":
    "The result of injected(…) was called without NestJS or without its context, or its provider is missing. The message or effect waits, and uses up no attempt.",
  "source-failed": "The source ended with an error. The cause says which.",
};

/** After these, something must change first. */
const final = {
  "invalid-option": "An option is missing or wrong. The message names the option, its rule and the value.",
  "invalid-handler":
    "A handler tried to commit or to roll back, passed undefined to sql, wrote outside its transaction, left out tenant in a call of a consumer's outbox, ended inside a nested transaction, or returned a list with work that would not run. To undo changes, throw an error. Use the db that the handler gets.",
  "invalid-result":
    "With keepResults, a handler returned something that JSON cannot hold, or too much. Its changes were rolled back, and the message is in quarantine.",
  "not-a-transaction":
    "processInTransaction or outbox.send needs an open transaction, and got something else. See docs/advanced/drivers.md.",
  "transaction-sealed":
    "A handler's tx or outbox was used after the handler had ended. Await everything inside the handler.",
  "schema-missing":
    "The inbox's tables do not exist. Run: npx --no-install inbox migrate. If they were dropped, that command changes nothing and names the ways back.",
  "schema-outdated": "The inbox's tables are older than this release. Run: npx --no-install inbox migrate",
  "schema-newer": "The inbox's tables are newer than this release. Update the package transactional-inbox.",
  "identity-changed":
    "A route has another producer, id, tenant or protection than before, so it would apply old messages again. The message has the old value, and the line that accepts the change. See docs/identity.md.",
  "rights-missing":
    "The database role lacks privileges on the inbox's tables. The message says what to grant. See docs/deploying.md.",
  "handler-rejected":
    "The handler threw PermanentError or returned quarantine(…). The message is in quarantine.",
  "wrong-mode":
    "A test event came to a route without livemode, or a live event to a route with livemode: false. It is in quarantine. Set livemode, and retry it.",
  "not-stored":
    "A webhook's handler read a part of the request that its route does not store. The webhook is in quarantine, and the error has the line to add. A redelivery runs the handler again. Or a message or an effect from a history lacks a secret header.",
  "attempts-exhausted":
    "The message failed as often, or for as long, as its retry options allow, or someone has given up on it. It is in quarantine.",
  "log-changed":
    "A Kafka topic was deleted and created again, or has lost records that were applied. The message says what to do.",
  crashed:
    "The process died several times while it handled this message or sent this effect. It is in quarantine.",
  "payload-conflict": "The same id came before with another payload. This payload is in quarantine.",
  late: "The message is so old that its id may have been deleted, so it may have been applied before. Retry or discard it.",
  "invalid-payload": "The payload does not match the schema in validate.",
  "invalid-version":
    "protect: versions() could not read what the message is about, or its version. The message is in quarantine.",
  "no-identity": "The message has no id or no producer. The error says where the inbox looked.",
  "invalid-identity": "The id, producer or tenant is not text, not UTF-8, or contains a NUL.",
  "identity-too-long": "The id, producer or tenant is too long.",
  malformed: "The delivery is not in the expected format.",
  "too-large": "The payload is too large, or the delivery holds too many messages.",
  "unsafe-xml": "The document has a DOCTYPE, which AS4 forbids. It was not parsed.",
  "payload-damaged":
    "A stored message cannot be decrypted with its key. It was changed, or belongs to another message.",
  "entry-missing":
    "The entry was purged, or never existed. The entry of a failed webhook also ends when its sender repeats it.",
  "already-decided": "Someone has already decided on this entry. The message says who, when and what.",
  "already-applied":
    "A message with this id is already applied. Discard the entry, or repair it under another id.",
  "already-waiting": "Another payload with this id is waiting to be handled. Decide when that one is done.",
  "decision-needs":
    "Something is missing for this decision: who, why, an id, or a payload. The message says what.",
  "sent-refused":
    "The list of sent messages contains something else, or changed while it was read. The message names the place. Nothing was compared.",
  "invalid-effect": "The effect cannot be sent. The message says what is wrong with it.",
  "effect-conflict":
    "An effect with this id was asked for before with another payload, or a handler has asked for a cancelled id. Nothing was added. Give a new effect a new id, and a repeated effect the same payload.",
  "schedule-in-use":
    "A running process still declares this schedule. Remove the option and deploy that, or pause the route instead.",
  "source-in-use": "A process still reads this source. Stop it, then retire the source.",
  "source-unknown":
    "No source with this name has reported progress for the consumer. See: npx --no-install inbox status",
  "identity-unknown": "The consumer has no message with this id.",
  "window-too-short":
    "Copies of a message may arrive after its id was deleted. Keep ids longer. See: npx --no-install inbox retention plan",
  "replay-refused":
    "The replay names no policy, or its policy does not allow it. The message says why. Nothing was run.",
  "effect-refused": "The handler asked for an effect in a replay that allows none. The replay stopped there.",
  "consumer-retired":
    "This consumer is retired, because another one has taken over. Run that one, or choose another name.",
  "missing-package": "An optional package is not installed. The message gives the install command.",
  "local-postgres": "The local PostgreSQL could not be started or stopped.",
};

export type ErrorCode = RetryableCode | keyof typeof final;

/** Every error code with its meaning, and whether the same call may succeed later. */
export const errorCatalogue = Object.fromEntries([
  ...Object.entries(retryable).map(([code, meaning]) => [code, { retryable: true, meaning }]),
  ...Object.entries(final).map(([code, meaning]) => [code, { retryable: false, meaning }]),
]) as Readonly<Record<ErrorCode, { readonly retryable: boolean; readonly meaning: string }>>;
