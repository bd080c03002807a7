import { InboxError } from "../errors.ts";
import { errorHider } from "../message/hide-in-errors.ts";
import { createIdentityDigest } from "../message/identity.ts";
import { alreadyDecided, decide, decideMany, entryMissing } from "../store/quarantine/decide.ts";
import { listDecisions, noteProgress, type Decider } from "../store/quarantine/decision.ts";
import { adoptIfRebuilt, findEntry, type QuarantineEntry } from "../store/quarantine/find-entry.ts";
import { countQuarantine, groupQuarantine, listQuarantine } from "../store/quarantine/list-quarantine.ts";
import { mayHaveArrived } from "../store/quarantine/may-have-arrived.ts";
import { countPurgeable, purge, recordPurge } from "../store/quarantine/purge.ts";
import type { QuarantineFilter } from "../store/quarantine/quarantine-filter.ts";
import { repair, type Repair } from "../store/quarantine/repair.ts";
import { unansweredIds } from "../store/quarantine/unanswered.ts";
import { countWaiting, listWaiting } from "../store/queue/list-waiting.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import { queueStatus } from "../store/queue/queue-status.ts";
import { erase } from "../store/retention/erase.ts";
import { countOlder, setWindow, type RetentionScope } from "../store/retention/set-window.ts";
import { retireSource } from "../store/sources/retire-source.ts";
import { findStuck } from "../store/stuck/stuck.ts";
import {
  aFlag,
  aFunction,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  mustBe,
  required,
} from "../util/options/option-rules.ts";
import { pageFields, quarantineFields, queueFields, waitingFields } from "./admin-fields.ts";
import { cancelOrStop } from "./cancel-effect.ts";
import { cancelMatching } from "./cancel-matching.ts";
import { checkedDecider, checkedEntryDecider } from "./decider.ts";
import { finishDecision } from "./finish-decision.ts";
import { eraseMatching } from "./erase-matching.ts";
import { explain } from "./explain.ts";
import { find } from "./find.ts";
import { giveUp } from "./give-up.ts";
import { createRedaction, refuseStrayLists } from "./redact.ts";
import { retentionStatus } from "./retention/retention-status.ts";
import {
  repairOf,
  triedMessage,
  withHiddenValues,
  type HiddenWithChecks,
  type RepairInput,
} from "./repair-message.ts";
import { retryMatching } from "./retry-matching.ts";
import { endSchedule, listSchedules } from "./schedules.ts";
import { searchWaiting } from "./search-waiting.ts";
import { pointerTree } from "../message/json-pointer.ts";
import { movedValues } from "./hidden-parts.ts";
import { showEntry, showRepair } from "./show-entry.ts";
import { settleEffect, settlementOf } from "./settle-effect.ts";
import { resend } from "./resend.ts";
import { listHistory, type HistoryListOptions } from "./show-history.ts";
import { consumerStates } from "../store/consumer-states.ts";
import { setPause } from "./pause-consumer.ts";
import { listPausedParts } from "../store/queue/part-pauses.ts";
import { routeStatus } from "../store/queue/route-status.ts";
import { refuseRetryOfRepaired } from "../store/many-schemas/other-repairs.ts";
import { declaredIdentity, keptByDecoded, namingEncoded } from "./stored-identity.ts";
import type { Admin, AdminOptions, PurgeOptions } from "./admin-types.ts";

/** Returns the operations of the command line as functions. Throws `invalid-option`. */
export function createAdmin(options: AdminOptions): Admin {
  refuseStrayLists("createAdmin", { ...options });
  checkOptions("createAdmin: ", options, {
    store: anything,
    payloadSchema: anything,
    handler: anything,
  });
  const { store, payloadSchema, handler } = options;
  const hidden: HiddenWithChecks | undefined = store?.hidden;
  const redaction = createRedaction(hidden);

  async function openEntry(id: string): Promise<QuarantineEntry> {
    const entry = await findEntry(store, id);
    if (entry === undefined) throw entryMissing(id);
    if (entry.status !== "open") throw alreadyDecided(entry);
    return entry;
  }

  async function checkedRepair(entry: QuarantineEntry, changes: RepairInput): Promise<Repair> {
    const whole = withHiddenValues(hidden, entry, changes);
    const own = await hidden?.checksOf?.(store, entry);
    const request = await repairOf(entry, whole, {
      payloadSchema: payloadSchema ?? own?.payloadSchema,
      handler: handler ?? own?.handler,
      byRoute: own?.byRoute,
    }).catch((error: unknown) => {
      // A format or a schema has seen the hidden values, and may quote them.
      throw errorHider([entry.body!], hidden)({ error }).error;
    });
    const needsCheck = entry.destination !== undefined && changes.notArrived !== true;
    if (needsCheck && (await mayHaveArrived(store, entry.id)))
      throw new InboxError(
        "decision-needs",
        `Entry ${entry.id} is an effect that may have arrived. Its destination could confirm the repaired effect without acting on it, ` +
          "because the id stays the same. Ask the destination. If the effect has arrived, record that with inbox quarantine settle, and request a correction " +
          "as a new effect. If not, repair it with --not-arrived (in code: notArrived: true).",
      );
    return request;
  }

  return {
    status: () => queueStatus(store),
    routes: () => routeStatus(store),
    consumers: () => consumerStates(store),
    async stuck(options = {}) {
      checkOptions("stuck: ", options, { afterMs: aWholeNumber(0, 1e12) });
      return findStuck(store, options.afterMs);
    },
    pause: (what, decider) => setPause(store, { kind: "pause", what }, decider),
    resume: (what, decider) => setPause(store, { kind: "resume", what }, decider),
    pausedParts: () => listPausedParts(store),
    schedules: () => listSchedules(store),
    endSchedule: (name, decider) => endSchedule(store, name, decider),
    async explain(request) {
      checkOptions("explain: ", request, {
        ...queueFields,
        id: required(aText),
        tenant: aText,
        producer: aText,
      });
      return explain(store, request, redaction);
    },
    find: async (text) => (await find(store, redaction, text)).found,
    listHistory: (options: HistoryListOptions<string> = {}) => listHistory<never>(store, redaction, options),

    async listWaiting(options = {}) {
      checkOptions("filter.", options, { ...waitingFields, ...pageFields });
      return listWaiting(store, options);
    },
    searchWaiting: (options = {}) => searchWaiting({ store, redaction }, options),
    async countWaiting(filter = {}) {
      checkOptions("filter.", filter, waitingFields);
      return countWaiting(store, filter);
    },
    async cancel(effect, decider) {
      const end = await cancelOrStop(store, effect, checkedDecider(decider));
      return end === "resend-stopped" ? "already-sent" : end;
    },
    resend: (filter, decider, options) => resend(store, { filter, options }, decider),
    cancelMatching: (search, decider, options) =>
      cancelMatching({ store, redaction }, { search, options }, decider),
    giveUp: (search, decider, options) => giveUp({ store, redaction }, { search, options }, decider),
    async retryNow(filter, decider) {
      // It may be given to `map`, or to another function that passes more arguments.
      const checked = typeof decider === "object" ? checkedDecider(decider) : unnamed;
      return retryMatching({ store, redaction }, filter, checked);
    },

    async listQuarantine(options = {}) {
      checkOptions("filter.", options, { ...quarantineFields, ...pageFields });
      return listQuarantine(store, options);
    },
    groupQuarantine: async (filter = {}, limit = 100) => groupQuarantine(store, checkedFilter(filter), limit),
    async countQuarantine(filter = {}, kind, arrival = {}) {
      checkOptions("countQuarantine: ", arrival, { notArrived: aFlag });
      const count = await countQuarantine(store, checkedFilter(filter), kind);
      if (count === 0 || !["open", "all"].includes(filter.status ?? "open")) return count;
      return Math.max(count - (await unansweredIds(store, filter, { ...arrival, kind })).length, 0);
    },
    async show(id) {
      const entry = await findEntry(store, id);
      return entry && showEntry(redaction, entry);
    },
    async entry(id) {
      const entry = await findEntry({ ...store, hidden: undefined, hiddenEcho: undefined }, id);
      await adoptIfRebuilt(store, entry?.consumer);
      return entry;
    },

    async decide(kind, id, decider) {
      const who = checkedEntryDecider(decider);
      if (kind === "retry") await refuseRetryOfRepaired(store, { ids: [id] });
      return decide(store, kind, id, who);
    },
    async decideMany(kind, filter, { expected, ...decider }, options = {}) {
      checkOptions("decideMany: ", options, { onProgress: aFunction, signal: anything });
      const [chosen, who] = [checkedFilter(filter), checkedEntryDecider(decider)];
      return finishDecision(store, await decideMany(store, kind, chosen, { ...who, expected }), options);
    },
    settle: async (id, answer, decider) => settleEffect(store, id, settlementOf(answer), decider),
    async repair(id, changes, decider) {
      const checked = checkedDecider(decider);
      const entry = await openEntry(id);
      return repair(store, entry, await checkedRepair(entry, changes), {
        ...checked,
        notArrived: changes.notArrived,
      });
    },
    async previewRepair(id, changes) {
      const entry = await openEntry(id);
      const preview = await showRepair(redaction, entry, await checkedRepair(entry, changes));
      const edited = Buffer.from(changes.payload ?? "").toString();
      const moves = movedValues(pointerTree(hidden?.redact ?? [], "redact"), edited);
      return { ...preview, diff: [preview.diff, ...moves].join("\n") };
    },
    async repairedMessage(id, changes = {}) {
      const entry = await openEntry(id);
      return triedMessage(
        entry,
        withHiddenValues(hidden, entry, changes),
        await hidden?.checksOf?.(store, entry),
      );
    },
    decisions: async (limit = 100) => listDecisions(store, limit),

    countPurgeable: async (options) => countPurgeable(store, checkedAge(options), queueOf(options)),
    async purge(options, decider, signal) {
      const ageMs = checkedAge(options);
      const queue = queueOf(options);
      const checked = checkedDecider(decider);
      const matched = await countPurgeable(store, ageMs, queue);
      if (matched === 0) return 0;
      const decision = await recordPurge(store, checked, queue, ageMs, matched);
      let total = 0;
      while (signal?.aborted !== true) {
        const deleted = await purge(store, ageMs, queue);
        total += deleted;
        await noteProgress(store, decision, { done: total, left: deleted === 0 ? 0 : matched - total });
        if (deleted === 0) break;
      }
      return total;
    },

    retention: () => retentionStatus(store),
    async setWindow(scope, windowMs, decider) {
      if (windowMs !== "forever") aWholeNumber(1, 3_155_760_000_000)(windowMs, "windowMs");
      await setWindow(store, checkedScope(scope), windowMs, checkedDecider(decider));
    },
    countOlder: async (scope, windowMs) => countOlder(store, checkedScope(scope), windowMs),
    async retireSource(consumer, source, decider) {
      if (await retireSource(store, consumer, source, checkedDecider(decider))) return;
      throw new InboxError(
        "source-unknown",
        `${JSON.stringify(consumer)} has no source ${JSON.stringify(source)}. To see its sources, run: npx --no-install inbox status`,
      );
    },
    keptBy: async (identity) => keptByDecoded(store, identity),
    eraseMatching: (consumer, search, decider, options) =>
      eraseMatching(store, { consumer, search, options }, decider),
    async erase(consumer, given, decider, options = {}) {
      checkOptions("erase: ", options, {
        discard: aFlag,
        effects: mustBe("a list", Array.isArray),
        dryRun: aFlag,
      });
      const { discard = false, effects, dryRun = false } = options;
      const identity = await declaredIdentity(store, consumer, given);
      return erase(
        store,
        { consumer, identity, digest: createIdentityDigest(consumer)(identity), discard, effects, dryRun },
        checkedDecider(decider),
      ).catch(namingEncoded(store, consumer, identity));
    },
  };
}

function checkedFilter(filter: QuarantineFilter): QuarantineFilter {
  checkOptions("filter.", filter, quarantineFields);
  return filter;
}

/** Checks the options of a purge, and returns the age that they name. */
function checkedAge(options: PurgeOptions): number {
  const decidedBeforeMs = required(aWholeNumber(0, Number.MAX_SAFE_INTEGER));
  checkOptions("purge: ", options, { ...queueFields, decidedBeforeMs });
  return options.decidedBeforeMs;
}

function checkedScope(scope: RetentionScope): RetentionScope {
  if (scope !== "effects") checkOptions("scope.", scope, { consumer: required(aText), producer: aText });
  return scope;
}

const unnamed: Decider = { by: "admin.retryNow", why: "No reason was given." };
