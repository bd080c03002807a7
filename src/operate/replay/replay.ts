import type { CheckpointStore } from "../../brokers/files/checkpoint.ts";
import { codeOf, InboxError } from "../../errors.ts";
import { createEngine } from "../../inbox/route-engine.ts";
import type { EngineOptions } from "../../inbox/options.ts";
import type { Run, RunOptions } from "../../inbox/run/run.ts";
import { quarantine } from "../../inbox/handler.ts";
import type { Around } from "../../inbox/handlers/around.ts";
import { fingerprintMode, type Fingerprint } from "../../message/fingerprint.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Message } from "../../message/message.ts";
import { needsDecisionText } from "../../message/needs-decision.ts";
import { fingerprintOf, hasPayload } from "../../message/same-payload.ts";
import { tuning } from "../../util/tuning.ts";
import { errorToStore } from "../../message/error-text.ts";
import { showValue } from "../../util/show-value.ts";
import { knownEffectWatch, type OnKnownEffect } from "../../store/effects/known-effects.ts";
import type { Decider } from "../../store/quarantine/decision.ts";
import { rememberReplayed } from "../../store/replay/replayed.ts";
import { endHistorySources, isNameUsed, noteReplay, startReplay } from "../../store/replay/runs.ts";
import { loadBookmark, saveBookmark } from "../../store/sources/bookmark.ts";
import type { Store } from "../../store/store.ts";
import { checkedDecider } from "../decider.ts";
import { repairedBefore, type Choice, type Chooser } from "./choose.ts";
import { isLeftOut, type Confirmed } from "./confirmed.ts";
import { chosenSource } from "./chosen-source.ts";
import {
  guardEffects,
  handlerUnder,
  type EffectGuard,
  type EffectsWatch,
  type ReplayHandler,
} from "./handler-effects.ts";
import { recall } from "./memory.ts";
import { paced } from "./paced.ts";
import { planReplay, type ReplayPlanOptions } from "./plan-replay.ts";
import { replayTarget, type ReplayTarget } from "./policy.ts";
import { ReplayCounter, type ReplayCounts } from "./replay-counts.ts";
import { wrappedSource } from "./wrapped-source.ts";

export interface ReplayOptions extends Decider, Omit<ReplayPlanOptions, "onWarning"> {
  /** Builds the read model or the projection, or makes the correction. */
  readonly handler: ReplayHandler;
  /** Messages a second at most, in this process. Retries come on top. Default: as fast as it can. */
  readonly messagesPerSecond?: number | undefined;
  /** Starts at the beginning of the source even if an earlier run can be continued. Applied messages are duplicates then. Default false. */
  readonly fromStart?: boolean | undefined;
  /** The options of the route's engine. */
  readonly inbox: EngineOptions;
}

export interface ReplayReport {
  /** The id of this run. */
  readonly id: string;
  /** The kind of the replay's policy. */
  readonly policy: ReplayTarget["kind"];
  /** The name under which messages were processed. */
  readonly consumer: string;
  /** The original consumer, if there is one. */
  readonly of: string | undefined;
  /** The source's name. */
  readonly source: string;
  /** The earlier run that this one continued. */
  readonly resumes: string | undefined;
  /** `stopped`: before the end of the source. The next run continues there. */
  readonly ended: "done" | "stopped";
  /** What became of the messages. */
  readonly counts: ReplayCounts;
}

/** A running replay. */
export interface Replay extends AsyncDisposable {
  /** Resolves when everything is handled, or after `stop`. Rejects if the replay was refused or failed. */
  readonly finished: Promise<ReplayReport>;
  /** Stops after the messages that are being handled. You can call it twice. */
  stop(): Promise<ReplayReport>;
  /** Returns the counts so far. */
  counts(): ReplayCounts;
}

/** What a caller adds to a replay's options. */
export interface ReplayCaller {
  /** What the caller's plan has counted. That plan has checked the source, and the run takes no other message. */
  readonly confirmed?: Confirmed | undefined;
  /** The command that finishes this run. The doctor prints it if the run does not reach its end. */
  readonly command?: string | undefined;
}

const noteEveryMs = 1_000;

/**
 * Handles messages again under a policy, and records who started it, why, and how it ended. Messages are claimed under another name. So
 * each one is applied once, even if a replay is killed and started again, or two people start it at the same time. Throws `replay-refused`
 * without a policy, and `decision-needs` without who and why. `finished` rejects with `replay-refused`, `effect-refused`, `consumer-retired`
 * or `source-failed`.
 */
export function replay(options: ReplayOptions, caller: ReplayCaller = {}): Replay {
  const { store, source, home, messagesPerSecond } = options;
  const target = replayTarget(options.policy);
  const decider = checkedDecider(options);
  const handlerVersion = options.inbox.handlerVersion ?? "1";
  const counter = new ReplayCounter();
  let refused: InboxError | undefined;
  let run: Run | undefined;
  let stopped = false;

  const counts = (): ReplayCounts => counter.counts();
  const stopRun = (): void => void run?.stop().catch(() => undefined);
  const repaired = new Map<string, readonly Fingerprint[]>();
  const mode = fingerprintMode(options.inbox.fingerprint);
  const onChoice = (choice: Choice, message: Message): void => {
    if (choice === "repaired" || choice === "repaired-and-late") {
      const digest = identityDigest(target.consumer, message);
      repaired.set(digest, [...(repaired.get(digest) ?? []), fingerprintOf(message, mode)]);
    } else if (choice === "replayed") counter.replayed();
    else if (choice !== "take" && choice !== "known-or-late" && choice !== "elsewhere")
      counter.skipped[choice]++;
  };
  const watch: EffectsWatch = {
    dropped: () => void counter.effectsDropped++,
    refused(error) {
      refused = error;
      stopRun();
    },
  };

  async function runToEnd(resumes: boolean, guard: EffectGuard | undefined): Promise<void> {
    const onKnown = guard ? undefined : (digest: string): void => void counter.knownEffects.add(digest);
    // Not the route's `engineWith`: a bundle has its own copy of this package, which would not see the gate that holds back effects.
    const engine = createEngine(
      engineOptionsFor(options, target, { handlerVersion, guard, onKnown, repaired, watch }),
    );
    const recalled = await recall(store, target, { home, idTime: options.inbox.idTime });
    const { warnings, doubt, originals } = recalled;
    const choose: Chooser = async (messages) =>
      (await recalled.choose(messages)).map((choice, at) =>
        isLeftOut(choice) || caller.confirmed?.admits(messages[at]!) !== false ? choice : "elsewhere",
      );
    for (const warning of warnings) engine.log.warn(warning);
    for await (const message of repairedBefore(store, target, originals)) onChoice("repaired", message);
    const opened = await source.open({
      consumer: target.consumer,
      resumes,
      checkpoints: checkpointsOf(store, target.consumer, resumes),
      planning: false,
    });
    const chosen = wrappedSource(chosenSource(opened, { choose, onChoice }), {
      temporary: true,
    });
    const counting = { [tuning]: { onSettled: counter.settled.bind(counter) } } as RunOptions;
    if (messagesPerSecond === undefined) run = engine.run(chosen, counting);
    else {
      // Few messages wait in this process, so that it does not catch up all at once after a stall of the database.
      const maxInHand = Math.max(1, Math.min(4_000, Math.ceil(messagesPerSecond / 4)));
      run = engine.run(paced(chosen, messagesPerSecond), { ...counting, maxInHand });
    }
    if (stopped) stopRun();
    await run.finished.finally(() => {
      const inDoubt = doubt();
      if (inDoubt !== undefined) engine.log.warn(inDoubt);
    });
    if (refused !== undefined) throw refused;
  }

  async function main(): Promise<ReplayReport> {
    await refuseUsedName(store, target);
    // A plan refuses before anything is written.
    if (caller.confirmed === undefined) await planReplay(options);
    const { kind: policy, consumer, of, effects } = target;
    const what = { policy, consumer, of, source: source.name };
    const how = { effects, handlerVersion, rate: messagesPerSecond, command: caller.command };
    await rememberReplayed(store, consumer);
    const started = await startReplay(store, { ...what, ...how, ...decider });
    const { id } = started;
    const resumes = options.fromStart === true ? undefined : started.resumes;
    const stopNotes = startNotes(() => noteReplay(store, id, counts()));
    const guard = effects === "send" ? undefined : guardEffects(target, watch, options.inbox.around);
    try {
      await runToEnd(resumes !== undefined, guard).finally(() => guard?.close());
      await rememberReplayed(store, consumer);
    } catch (thrown) {
      const error = refused ?? thrown;
      await stopNotes();
      // If the database is away, the row stays without an end, as if the process had died.
      const ending = { ended: "failed", error: errorToStore(error) } as const;
      await noteReplay(store, id, counts(), ending)
        .then(() => rememberReplayed(store, consumer))
        .catch(() => undefined);
      throw error;
    }
    const ended = stopped ? "stopped" : "done";
    await stopNotes();
    if (ended === "done") await endHistorySources(store, consumer);
    await noteReplay(store, id, counts(), { ended });
    return { id, ...what, resumes, ended, counts: counts() };
  }

  const finished = main();
  finished.catch(() => undefined);
  async function stop(): Promise<ReplayReport> {
    stopped = true;
    stopRun();
    return finished;
  }
  return { finished, stop, counts, [Symbol.asyncDispose]: async () => void (await stop()) };
}

interface EngineParts {
  readonly handlerVersion: string;
  readonly guard: EffectGuard | undefined;
  readonly onKnown: OnKnownEffect | undefined;
  readonly watch: EffectsWatch;
  /** The payloads that were repaired for the original consumer, by the digest of their id. */
  readonly repaired: ReadonlyMap<string, readonly Fingerprint[]>;
}

function engineOptionsFor(
  { store, inbox, handler }: ReplayOptions,
  target: ReplayTarget,
  { handlerVersion, guard, onKnown, repaired, watch }: EngineParts,
): EngineOptions {
  const { consumer } = target;
  const inner = guard?.around ?? inbox.around;
  const wasRepaired = (message: Message): boolean =>
    (repaired.get(identityDigest(consumer, message)) ?? []).some((payload) => hasPayload(message, payload));
  const around: Around = (context, next) => {
    if (repaired.size > 0 && context.messages.some(wasRepaired)) return quarantine(needsDecisionText);
    const call = () => (inner === undefined ? next() : inner(context, next));
    return onKnown === undefined ? call() : knownEffectWatch.run(onKnown, call);
  };
  return {
    ...inbox,
    [tuning]: { ...inbox[tuning], gate: guard?.gate, onKnown },
    handler: handlerUnder(target, handler),
    storesWebhooks: false,
    store,
    consumer,
    // The options may be those of the original consumer.
    formerConsumer: undefined,
    handlerVersion,
    around,
    classifyError(error) {
      // Without its provider, the handler would be tried forever.
      if (codeOf(error) === "provider-missing") watch.refused(error as InboxError);
      // A refused effect is not the message's fault, so it does not count as an attempt.
      if (error instanceof InboxError && error.code === "effect-refused") return "environment";
      return inbox.classifyError?.(error);
    },
  };
}

const checkpointsOf = (store: Store, consumer: string, resumes: boolean): CheckpointStore => ({
  load: async (key) => (resumes ? loadBookmark(store, consumer, key) : undefined),
  save: (key, value) => saveBookmark(store, consumer, key, value),
});

/** Calls `note` every second until the returned function is called. If a call fails, the next one makes up for it. */
function startNotes(note: () => Promise<void>): () => Promise<void> {
  let noting: Promise<void> = Promise.resolve();
  const timer = setInterval(() => {
    noting = noting.then(note).catch(() => undefined);
  }, noteEveryMs);
  return () => {
    clearInterval(timer);
    return noting;
  };
}

/** Under a name that a live consumer uses, the replay's work and the consumer's would be mixed. */
async function refuseUsedName(store: Store, { kind, consumer }: ReplayTarget): Promise<void> {
  // A version of a projection is replayed and runs live under the same name.
  if (kind === "projection" || !(await isNameUsed(store, consumer, kind))) return;
  throw new InboxError(
    "replay-refused",
    `${showValue(consumer)} has processed messages, and not in a ${kind}. Choose a name that nothing else uses.`,
  );
}
