import { InboxError, isConnectFailure, isConnectionLost } from "../errors.ts";
import { checkConsumer, checkName, refuseInvisible } from "../message/check-name.ts";
import {
  computeFingerprint,
  fingerprintMode,
  type FingerprintMode,
  type FingerprintOptions,
} from "../message/fingerprint.ts";
import { identityDigest } from "../message/identity.ts";
import { sentAt } from "../message/sent-at.ts";
import { checkStore } from "../store/check-store.ts";
import type { NotNew } from "../store/ledger/claim.ts";
import { accept } from "../store/queue/accept.ts";
import { isFromOutbox } from "../store/queue/earlier-messages.ts";
import { encrypts } from "../store/queue/route-names.ts";
import { openSlots } from "../store/queue/slots.ts";
import type { StoredMessage } from "../store/queue/stored-message.ts";
import type { Store } from "../store/store.ts";
import { again, refused, sent, type Answer } from "./answer.ts";
import type { DeliveryOptions, Destination } from "./destination.ts";
import type { Effect } from "./effect.ts";
import { tuned } from "../util/tuning.ts";
import { destinationRules, repeatableAnyTime } from "./destination-rules.ts";
import { anything, checkOptions, required, type OptionRules } from "../util/options/option-rules.ts";

export interface InboxDestinationOptions extends DeliveryOptions {
  /** The store of the receiving inbox: another schema, or another database. If its consumer has `payloadKeys`, effects wait until this store has them too. */
  readonly store: Store;
  /** The consumer that handles the effects as messages. For several consumers, use several destinations. */
  readonly consumer: string;
  /** The route of that consumer which handles them, or its first former name. Without it, only a route with `""` in its `formerNames` takes them. */
  readonly route?: string | undefined;
  /** How that consumer compares payloads. Default `{ by: "json" }`. */
  readonly fingerprint?: FingerprintOptions | undefined;
}

const rules: OptionRules<InboxDestinationOptions> = {
  ...destinationRules,
  store: required(checkStore),
  consumer: required((name, field) => {
    refuseInvisible(field, name);
    checkConsumer(field, name);
  }),
  route(name, field) {
    if (name !== "") checkName(field, name, 128);
  },
  fingerprint: anything,
};

/** How long to wait for another transaction that stores the same message. */
const limits = { lockTimeoutMs: 1_000 };

/**
 * Another inbox as the destination, without a broker. Effects become its waiting messages, with the same tenant, producer, id and
 * key, in one statement a batch. A message that is there already counts as sent if it has the same payload, and is refused if it
 * has another one. Throws `invalid-option`.
 */
export function inboxDestination(options: InboxDestinationOptions): Destination {
  checkOptions("inboxDestination: ", options, rules);
  const { store, consumer, route } = options;
  const { lockTimeoutMs } = tuned(options, limits);
  const mode = fingerprintMode(options.fingerprint);

  return {
    ...repeatableAnyTime(options),
    open: () => openSlots(store, [consumer]),
    async deliverBatch(effects): Promise<readonly Answer[]> {
      const messages = effects.map((effect) => messageOf(effect, { consumer, route, mode }));
      try {
        if (!store.sealer.seals && (await encrypts(store, consumer))) throw lacksKeys;
        const notNew = await accept(store, { consumer, handlerVersion: "1" }, lockTimeoutMs, messages);
        const known = new Map(notNew.map((one) => [one.digest, one]));
        return messages.map((message) => answerOf(message, known.get(message.digest)));
      } catch (error) {
        // All messages are stored, or none.
        const ambiguous = isConnectionLost(error) && !isConnectFailure(error);
        const answer = again(error, { fault: "destination", ambiguous });
        return messages.map(() => answer);
      }
    },
  };
}

/** The parts of an effect that make a message. */
export type EffectContent = Pick<
  Effect,
  "destination" | "tenant" | "producer" | "id" | "key" | "type" | "time" | "headers" | "payload"
>;

/** Returns the message that an effect becomes in a consumer. */
export const messageOf = (
  effect: EffectContent,
  to: Pick<InboxDestinationOptions, "consumer" | "route"> & { readonly mode: FingerprintMode },
): StoredMessage => ({
  digest: identityDigest(to.consumer, effect),
  source: to.route,
  tenant: effect.tenant,
  producer: effect.producer,
  id: effect.id,
  fingerprint: computeFingerprint(to.mode, effect.payload),
  // The consumer's own outbox keeps the id until then, so an effect is not late however long it has waited.
  sentAt: isFromOutbox(effect) ? undefined : sentAt(effect.time),
  key: effect.key,
  type: effect.type,
  time: effect.time,
  headers: effect.headers,
  payload: effect.payload,
});

function answerOf(message: StoredMessage, known: NotNew | undefined): Answer {
  if (known === undefined) return sent();
  const { seen } = known;
  if (known.late) return refused(late);
  if (seen === undefined) return again(new Error("The message was removed there just now."));
  const same = seen.id === message.id && seen.producer === message.producer && seen.tenant === message.tenant;
  // Compared in the way that was used there, so that a change of `fingerprint` is not a conflict.
  return same && computeFingerprint(seen.fingerprintMode, message.payload).digest === seen.fingerprint
    ? sent("known")
    : refused(conflict);
}

const lacksKeys = new InboxError(
  "payload-key-missing",
  "The receiving consumer encrypts its messages. Give inboxDestination its keys: store: postgres(pool, { payloadKeys }).",
);

const late = new InboxError(
  "late",
  "The message is older than the ids that the receiving inbox keeps. It may have been applied there.",
);

const conflict = new InboxError(
  "payload-conflict",
  "The receiving inbox has this message with another payload.",
);
