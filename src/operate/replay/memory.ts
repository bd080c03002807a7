import { formerIdentityOf } from "../../message/former-identity.ts";
import { idTimeReader, type IdTime } from "../../message/id-time.ts";
import { createIdentityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import { showValue } from "../../util/show-value.ts";
import { isHomeOf, type Home } from "../../store/many-schemas/home.ts";
import type { Store } from "../../store/store.ts";
import { lastForgetfulPurge } from "../../store/replay/find-decisions.ts";
import { findRecordsOf } from "../../store/replay/find-records.ts";
import { findReplayed, replayMemory } from "../../store/replay/replayed.ts";
import { chooserFor, type Choice, type Chooser } from "./choose.ts";
import { watchDoubts, type Watched } from "./doubts.ts";
import { originalsOf, type Original } from "./originals.ts";
import type { ReplayTarget } from "./policy.ts";

/** How a replay chooses, and what its user must know before it starts. */
export interface Recalled extends Watched {
  readonly originals: readonly Original[];
  readonly warnings: readonly string[];
}

interface RecallOptions {
  readonly home: Home | undefined;
  readonly idTime?: IdTime | undefined;
}

/**
 * Chooses by the policy, and then keeps the replay from taking a message that its name has taken before, or may have.
 *
 * If May's replay is repeated in July, after its ids were deleted, it still skips what it has applied, because it keeps a
 * permanent record of about 100 bytes for each message. There is no record of what the live consumer applied after the last
 * replay, or of a killed replay that was not continued before its ids were deleted. The replay then warns, and names a date.
 * A message without a record that was sent before that date goes to quarantine as `late`. If it has no timestamp, the time
 * at which the original applied it counts.
 */
export async function recall(
  store: Store,
  target: ReplayTarget,
  { home, idTime }: RecallOptions,
): Promise<Recalled> {
  const { consumer, of } = target;
  const originals = await originalsOf(store, target, home?.store);
  const ofAll = await chooserFor(store, target, { originals, home: home?.store });
  const { choose: byPolicy, doubt } = await watchDoubts(
    store,
    { ...target, originals },
    inOwnSchema(store, ofAll),
  );
  const { isUsed, forgottenTo } = await replayMemory(store, consumer);
  const digestOf = createIdentityDigest(consumer);
  const timeIn = idTime === undefined ? undefined : idTimeReader(idTime);

  async function choose(messages: readonly Message[]): Promise<readonly Choice[]> {
    const choices = await byPolicy(messages);
    const identities = messages.flatMap((message) => [message, formerIdentityOf(message) ?? message]);
    const replayed = await findReplayed(store, identities.map(digestOf));
    if (forgottenTo === undefined && replayed.every((one) => one === undefined)) return choices;
    const own = await findRecordsOf(store, target, messages);
    const theirs =
      forgottenTo === undefined || of === undefined
        ? []
        : await findRecordsOf(store, { consumer: of, before: forgottenTo }, messages);
    return messages.map((message, i) => {
      const choice = choices[i]!;
      if (choice !== "take" && choice !== "repaired") return choice;
      const payload = replayed[2 * i + 1] ?? replayed[2 * i];
      if (own[i] !== undefined) return choice === "take" ? "known-or-late" : choice;
      const late = choice === "take" ? "known-or-late" : "repaired-and-late";
      if (payload !== undefined) return hasPayload(message, payload) ? "replayed" : late;
      // The claim judges a message that has a time.
      const hasTime = message.time !== undefined || timeIn?.(message.id) !== undefined;
      const isRecent = theirs[i]?.applied === true && !theirs[i].appliedBefore;
      return forgottenTo === undefined || hasTime || isRecent ? choice : late;
    });
  }

  const places = originals.flatMap((original) => original.places);
  const purges = await Promise.all(places.map((place) => lastForgetfulPurge(place.store, place.names)));
  const purgedAt = purges
    .filter((at) => at !== undefined)
    .sort((a, b) => a.getTime() - b.getTime())
    .at(-1);
  const isAtHome = of !== undefined && (await isHomeOf(store, of));
  const unseen = [
    isAtHome
      ? `${showValue(of)} works in many schemas, and this replay runs in the schema "inbox". It does not see what was applied, discarded or ` +
        "repaired for any tenant. Replay in each tenant's schema instead."
      : undefined,
    purgedAt &&
      `A release before 0.4.0 purged quarantine at ${purgedAt.toISOString()}, and deleted the decisions with the entries. This replay may ` +
        `apply messages as they arrived, although they were discarded or repaired for ${showValue(of)} before then. Compare its result with the original.`,
  ].filter((text) => text !== undefined);
  // A correction takes only what the original has applied, so it cannot miss the original's decisions.
  const doubts = target.kind !== "compensate" ? unseen : [];
  const warnings = [
    ...(doubts.length > 0 ? [] : unseen),
    forgottenTo &&
      `Ids that ${showValue(consumer)} applied before ${forgottenTo.toISOString()} may be deleted. Messages that may be so old, and that no ` +
        "replay remembers, go to quarantine as late.",
  ];
  return {
    choose: isUsed ? choose : byPolicy,
    doubt: () => [...doubts, doubt() ?? ""].join(" ").trim() || undefined,
    originals,
    warnings: warnings.filter((text) => text !== undefined),
  };
}

/** Leaves out the messages for which the consumer's function `schema` names another schema. */
const inOwnSchema =
  ({ schema, schemaFor }: Store, choose: Chooser): Chooser =>
  async (messages) =>
    (await choose(messages)).map((choice, i) =>
      schemaFor === undefined || schemaFor(messages[i]!) === schema ? choice : "elsewhere",
    );
