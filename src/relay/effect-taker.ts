import { publish } from "../observe/events.ts";
import type { Take } from "../queue/next-step.ts";
import type { RetryGate } from "../queue/retry-gate.ts";
import { foundNothing, type Found } from "../queue/take-loop.ts";
import { TakePlanner, type TakePlan } from "../queue/take-planner.ts";
import { ownQueue } from "../store/effects/producers.ts";
import { callBackEffects } from "../store/queue/limited-retries.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import { chooseKeys } from "./choose-keys.ts";
import { maxBytesInHand, type EffectsInHandParts } from "./effects-in-hand.ts";
import { keepProbe, probeCandidates } from "./probe.ts";
import type { RelayContext } from "./relay-context.ts";
import type { Sender, SenderParts } from "./sender.ts";
import { warnOfUnencrypted } from "./unencrypted.ts";
import { givenUp, tooLate } from "./verdict.ts";

export interface EffectTakerParts
  extends
    Omit<SenderParts, "gate" | "stores">,
    Pick<EffectsInHandParts, "slots" | "pause" | "settler" | "record"> {
  readonly context: RelayContext;
  readonly retries: RetryGate;
  readonly sender: Sender;
  /** Called when a line has ended, or a slot is finished. `isCalm`: nothing is likely to wait behind it. */
  readonly onFree: (isCalm: boolean) => void;
}

/** The pause after a take grows by this time with each effect taken, up to `gatherMs`. So only a steady stream waits noticeably. */
const gatherEachMs = 10;
const probePlan: TakePlan = { maxMessages: probeCandidates, maxOfSlot: probeCandidates, oldestFirst: false };

/** So many takes may fill one batch, if they find expired effects. */
const mostTakesOfBatch = 16;

/** Carries out the takes of one destination, and gives the sender what may be sent. */
export class EffectTaker {
  /** Whether the last take that found effects has probably left some in its slots. */
  hasBacklog = false;
  /** Until when effects that keep coming wait for each other. */
  gatherUntil = 0;
  /** Resolves when the suspects that it has taken are done. */
  suspects: Promise<void> = Promise.resolve();
  readonly #parts: EffectTakerParts;
  readonly #planner = new TakePlanner();
  /** Whether the last statement had more to look through. */
  #hasMore = false;

  constructor(parts: EffectTakerParts) {
    this.#parts = parts;
  }

  /** `undefined`: there is no room now. */
  plan(): TakePlan | undefined {
    const { hand, limiter, pause, sender } = this.#parts;
    if (pause.isOn) return hand.size === 0 ? probePlan : undefined;
    const plan = this.#planner.plan(hand.describe(sender.running));
    const maxMessages = Math.min(plan?.maxMessages ?? 0, limiter?.mostToTake ?? Infinity);
    return plan === undefined || maxMessages === 0 ? undefined : { ...plan, maxMessages };
  }

  /** Never rejects. */
  async take(take: Take): Promise<Found> {
    const { context, limiter, pause, recipients, retries, slots } = this.#parts;
    try {
      await retries.recall();
      const inTheWay = (await limiter?.tendLines(slots.lines())) ?? [];
      const { passOver, hungry, callBack } = recipients.refill();
      if (callBack.length > 0) await callBackEffects(context.store, callBack);
      // Most of a larger take would be their backlog, and would go back.
      const room = hungry.reduce((sum, one) => sum + one.room, 0) || Infinity;
      const most = Math.min(take.plan.maxMessages, room);
      const plan = {
        ...take.plan,
        maxMessages: most,
        oldestFirst: take.plan.oldestFirst || hungry.length > 0,
      };
      // Each of them that still has a backlog shows it again, by sending effects back or by filling this take.
      for (const one of hungry) one.hasBacklog = false;
      // A large backlog needs many turns until it is in its line. Other tenants do not wait for that.
      const skipsLines = inTheWay.length > 0 && !pause.isOn;
      const first = skipsLines ? await this.#takeAndSend({ ...take, plan }, [...passOver, ...inTheWay]) : [];
      const beganAt = performance.now();
      const rest = { ...plan, maxMessages: most - first.length };
      const isForProbe = pause.isOn;
      const taken = rest.maxMessages === 0 ? [] : await this.#takeAndSend({ ...take, plan: rest }, passOver);
      const count = taken.length;
      const tenants = new Set(hungry.length > 0 ? [...first, ...taken].map(({ tenant }) => tenant) : []);
      for (const one of hungry) one.hasBacklog ||= tenants.has(one.name);
      this.#planner.took(plan, { count, ms: performance.now() - beganAt });
      // With a full hand or a full slot, there is a backlog.
      if (count < Math.min(most, plan.maxOfSlot) && !this.#hasMore && !isForProbe && passOver.length === 0)
        this.gatherUntil = performance.now() + Math.min(context.limits.gatherMs, (count - 1) * gatherEachMs);
      return {
        count: first.length + count,
        more: this.#hasMore || hungry.length > 0 || recipients.wantMore,
      };
    } catch (error) {
      context.watch.failed(error);
      return foundNothing;
    }
  }

  /** Resolves with all that it has taken. */
  async #takeAndSend(take: Take, passOver: readonly string[]): Promise<readonly TakenMessage[]> {
    const { hand, pause, settings } = this.#parts;
    const isForProbe = pause.isOn;
    const taken = await this.#takeOnce(take, passOver);
    if (taken.length === 0) return taken;
    const alive = isForProbe ? keepProbe(taken, pause, hand) : taken;
    const fillsBatch = settings.batches && !isForProbe && taken.some(({ expired }) => expired);
    this.#send(await this.#withKeys(fillsBatch ? await this.#fillBatch(take, passOver, taken) : alive));
    return taken;
  }

  async #takeOnce(
    take: Take,
    passOver: readonly string[],
    continues?: readonly TakenMessage[],
  ): Promise<readonly TakenMessage[]> {
    const { context, hand, onFree, settings, slots } = this.#parts;
    const { plan, only, isCalm } = take;
    const { messages, more } = await slots.take({
      ...plan,
      slots: take.slots,
      ownQueue: ownQueue(settings.name, context.producer),
      repeatWindow: settings.repeatWindow,
      only,
      continues,
      maxBytes: maxBytesInHand,
      passOver: passOver.length > 0 ? passOver : undefined,
      done: [],
      onFree: (isClean) => onFree(isClean && isCalm?.() === true),
    });
    context.watch.works();
    this.#hasMore = more;
    if (messages.length === 0) return messages;
    this.hasBacklog = messages.length >= Math.min(plan.maxMessages, plan.maxOfSlot);
    if (take.slots !== "named") context.pace.stir();
    hand.took(messages);
    warnOfUnencrypted(context, settings.name, messages);
    publish("relay-taken", { destination: settings.name, size: messages.length });
    return messages;
  }

  /** Ends the expired effects of a take, and takes others in their place. Resolves with the batch. Never rejects. */
  async #fillBatch(
    { plan }: Take,
    passOver: readonly string[],
    first: readonly TakenMessage[],
  ): Promise<readonly TakenMessage[]> {
    const { hand, settings } = this.#parts;
    const [all, batch]: [TakenMessage[], TakenMessage[]] = [[], []];
    for (let taken = first, takes = 1; taken.length > 0; takes++) {
      all.push(...taken);
      for (const one of taken) {
        if (one.expired) hand.conclude(one, tooLate(one, 0, settings)!);
        else if (batch.length < plan.maxMessages) batch.push(one);
        else hand.leaveLast(one);
      }
      if (batch.length === 0 || batch.length === plan.maxMessages || takes === mostTakesOfBatch) break;
      taken = await this.#takeOnce({ plan, slots: "in-turn" }, passOver, all).catch(() => []);
    }
    return batch;
  }

  /** Resolves with the effects to send now, and their keys. If the database fails, this gives the effects back and rejects. */
  async #withKeys(effects: readonly TakenMessage[]): Promise<readonly TakenMessage[]> {
    const { context, hand, record, retries, settings } = this.#parts;
    try {
      const turnedAway = await retries.turnAway(effects);
      const admitted = turnedAway.size === 0 ? effects : effects.filter((taken) => !turnedAway.has(taken));
      const keyed = await chooseKeys(context.store, settings, admitted);
      // They are the last of their keys, so the earlier ones may still be sent.
      for (const taken of turnedAway) hand.leaveLast(taken);
      for (const taken of keyed) if (taken.sharesId) record.sharesId(taken);
      return keyed;
    } catch (error) {
      for (const taken of effects) this.#leaveForLater(taken);
      throw error;
    }
  }

  #send(effects: readonly TakenMessage[]): void {
    const { context, sender } = this.#parts;
    const { guard } = context;
    // A lease also runs out if the database is away for long. Then nobody died, and nothing needs care.
    const suspects = guard.othersDied ? effects.filter(({ suspect }) => suspect) : [];
    if (suspects.length === 0) return sender.add(effects);
    // Later effects of a slot may have the same keys.
    const slots = new Set(suspects.map(({ lease }) => lease.slot));
    sender.add(effects.filter(({ lease }) => !slots.has(lease.slot)));
    const careful = effects.filter(({ lease }) => slots.has(lease.slot));
    this.suspects = this.suspects.then(() => this.#sendAlone(careful));
  }

  /** Sends effects one by one, while this relay begins nothing else, unless a call is slow. */
  async #sendAlone(effects: readonly TakenMessage[]): Promise<void> {
    const { context, hand, sender, settings, settler } = this.#parts;
    const { guard, watch } = context;
    for (const taken of effects) {
      if (!hand.maySend(taken)) {
        hand.leave(taken);
        continue;
      }
      try {
        await guard.run([taken], {
          run: async () => ((await sender.sendAlone(taken)) ? [taken] : []),
          async crashed(_, error) {
            let isWritten = false;
            const verdict = givenUp(taken, { code: "crashed", error: error.message }, settings);
            hand.conclude(taken, { ...verdict, onWritten: () => (isWritten = true) });
            await settler.written();
            return isWritten;
          },
          busy: () => this.#leaveForLater(taken),
        });
      } catch (error) {
        watch.failed(error);
        this.#leaveForLater(taken);
      }
    }
  }

  #leaveForLater(taken: TakenMessage): void {
    const { hand, slots } = this.#parts;
    const line = slots.of(taken);
    if (line !== undefined) line.hindered = true;
    hand.leave(taken);
  }
}
