// The bugs are model-written, without a look at the simulation's checks. Keep it that way: choose a bug by its harm to users.

/** A small mistake in the source. */
export interface Bug {
  readonly name: string;
  /** What a user would see. */
  readonly harm: string;
  /** Relative to the repository. */
  readonly file: string;
  /** Must stand exactly once in the file. */
  readonly right: string;
  readonly wrong: string;
}

export const bugs: readonly Bug[] = [
  {
    name: "ack-before-commit",
    harm: "A message is acknowledged before COMMIT is answered, so it is lost if the commit fails.",
    file: "src/inbox/attempt/attempt-steps.ts",
    right: "await committed;",
    wrong: "committed.catch(ignore);",
  },
  {
    name: "history-of-unhandled",
    harm: "The history calls a message applied that its transaction has left for the next one, or that no handler took.",
    file: "src/inbox/handlers/run-handlers.ts",
    right: 'historyOf(context, "applied", done.ran)',
    wrong: 'historyOf(context, "applied", items)',
  },
  {
    name: "claim-kept",
    harm: "A message that is left for the next transaction keeps its claim, so it counts as a duplicate and is lost.",
    file: "src/inbox/claim/claim-by-id.ts",
    right: "[...left, ...unreadable.map(({ item }) => item)]",
    wrong: "unreadable.map(({ item }) => item)",
  },
  {
    name: "conflict-as-duplicate",
    harm: "An id that comes again with another payload is dropped as a duplicate, and never reaches quarantine.",
    file: "src/inbox/claim/known.ts",
    right: "mode === item.fingerprint.mode && digest === item.fingerprint.digest",
    wrong: "mode === item.fingerprint.mode || digest === item.fingerprint.digest",
  },
  {
    name: "key-always-locked",
    harm: 'The answer "false" counts as a lock, so two processes run handlers for one key at once and lose an update.',
    file: "src/store/transaction/key-locks.ts",
    right: '?.locked === "true";',
    wrong: "?.locked != null;",
  },
  {
    name: "split-out-of-order",
    harm: "When a shared transaction fails, later messages of a key are applied before the one that failed.",
    file: "src/inbox/batch-parts.ts",
    right: "[atFault], batch.slice(at + 1)]",
    wrong: "batch.slice(at + 1), [atFault]]",
  },
  {
    name: "hold-without-lease",
    harm: "A worker that has lost its lease goes on, so it applies a message before its retry is due, or as it was before a repair.",
    file: "src/store/schema/functions/queue/hold.sql",
    right: "join valid v on v.slot = c.slot and v.lease_token = c.token",
    wrong: "",
  },
  {
    name: "one-failure-is-an-outage",
    harm: "One bad message that keeps failing opens the breaker, so it uses no attempts and blocks its key for a day.",
    file: "src/queue/breaker.ts",
    right: "!isKnownBad && !this.#failed.has(digest)",
    wrong: "!isKnownBad || !this.#failed.has(digest)",
  },
  {
    name: "repaired-twice",
    harm: "A conflict that was repaired and comes again can be repaired again, so it is applied twice.",
    file: "src/store/quarantine/decide.ts",
    right: "repaired !== undefined && !isIdTaken",
    wrong: "repaired !== undefined && isIdTaken",
  },
  {
    name: "rebuild-applies-discarded",
    harm: "A rebuild applies messages that someone has discarded, so its totals are wrong.",
    file: "src/operate/replay/choose.ts",
    right: 'record === undefined ? "stored" : (skipReason(message, record, undefined) ?? "take")',
    wrong: '"take"',
  },
  {
    name: "horizon-stands-still",
    harm: "Old ids are deleted but the horizon stays, so an old copy is applied again instead of being late.",
    file: "src/store/retention/move-horizons.ts",
    right: "greatest(r.horizon, c.horizon)",
    wrong: "least(r.horizon, c.horizon)",
  },
  {
    // The simulation once missed this one. Its step "rotate" was written for it.
    name: "lone-copy-after-rotation",
    harm: "The claim of a single message ignores the closed generation, so after a rotation a lone copy is applied again.",
    file: "src/store/schema/functions/claim/claim_one.sql",
    right: " and pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is null",
    wrong: "",
  },
  {
    name: "webhook-left-to-sender",
    harm: "A webhook that fails leaves no copy, so it is lost if its sender gives up.",
    file: "src/webhooks/keep/keep-rule.ts",
    right: "if (!route.keeps || isQuestion ||",
    wrong: 'if (!route.keeps || (route.isRepeated && trouble === "own") || isQuestion ||',
  },
  {
    name: "failing-not-listed",
    harm: "A stored message that keeps failing is not listed as failing, so it is stuck unseen.",
    file: "src/store/stuck/failing.ts",
    right: "w.last_code <> 'handler-deferred'",
    wrong: "w.last_code = 'handler-deferred'",
  },
  {
    name: "decrypts-with-current-key",
    harm: "After a change of the payload key, waiting messages and effects count as damaged and are never processed.",
    file: "src/store/sealer.ts",
    right: "const key = await keyOf(keys, keyId);",
    wrong: "const { key } = await currentKey(keys!);",
  },
  {
    name: "http-accepts-busy",
    harm: "A request that was neither handled nor stored gets 202, so its sender stops and the message is lost.",
    file: "src/webhooks/answer/outcome-response.ts",
    right: 'if (settle === "ack") {',
    wrong: 'if (outcome !== "failed") {',
  },
  {
    name: "kafka-commits-unsettled",
    harm: "The committed offset passes records that are still in progress, so a crash loses them.",
    file: "src/brokers/kafka/partition-log.ts",
    right: "entries[head]?.offset ?? next",
    wrong: "next ?? entries[head]?.offset",
  },
  {
    name: "rabbitmq-acks-unsettled",
    harm: "An acknowledgement of many messages covers an earlier one that is still in progress, so a crash loses it.",
    file: "src/brokers/rabbitmq/ack-tracker.ts",
    right: "if (message.settledAt === undefined) break;",
    wrong: "if (message.settledAt === undefined) continue;",
  },
  {
    name: "nats-acks-given-back",
    harm: "A message that is given back unhandled, as at a shutdown, is acknowledged and lost.",
    file: "src/brokers/nats/nats-session.ts",
    right: "inHand.againMs = Math.max(",
    wrong: "if (afterMs > 0) inHand.againMs = Math.max(",
  },
  {
    name: "sqs-group-out-of-order",
    harm: "All messages of a FIFO group start at once, so a later one can be applied before an earlier one.",
    file: "src/brokers/group-order.ts",
    right: "return group === undefined;",
    wrong: "return this.#groups.has(entry.group);",
  },
  {
    name: "delay-forgotten",
    harm: "An effect with delayMs is sent at once, such as an instalment that is due in 30 days.",
    file: "src/store/effects/send.ts",
    right: "[signedDelay(effect), lifetimeMs].map(",
    wrong: "[lifetimeMs, lifetimeMs].map(",
  },
  {
    name: "ambiguous-as-sent",
    harm: "An effect without a clear answer is recorded as sent, so it is lost if it never arrived.",
    file: "src/relay/verdict.ts",
    right: "if (isSent(answer))",
    wrong: 'if (isSent(answer) || ("ambiguous" in answer && answer.ambiguous))',
  },
  {
    name: "cancelled-though-arrived",
    harm: 'A cancellation answers "cancelled" for an effect that arrived without an answer, so the caller pays again.',
    file: "src/store/schema/functions/effects/cancel_by.sql",
    right: "when seen.standing = 'in-hand' or seen.unclear then",
    wrong: "when seen.standing = 'in-hand' then",
  },
  {
    name: "rate-limit-off-by-one",
    harm: "Each time the relay asks, it sends one effect more than it may, so the destination gets more than its limit.",
    file: "src/relay/rate-limiter.ts",
    right: "effects.slice(0, count)",
    wrong: "effects.slice(0, count + 1)",
  },
  {
    name: "next-due-too-late",
    harm: "runDue reports the later of two due times, so a schedule that follows it leaves a retry waiting behind a delay of days.",
    file: "src/consumer/service/run-due.ts",
    right: "Math.min(...times)",
    wrong: "Math.max(...times)",
  },
];
