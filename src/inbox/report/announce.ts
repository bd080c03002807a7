import { codeOf, InboxError } from "../../errors.ts";
import { notesOf } from "../../message/create-message.ts";
import { errorToStore, oneLine, withoutSecrets } from "../../message/error-text.ts";
import type { Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { errorShape } from "../../store/error-shape.ts";
import { isStoreAway } from "../../store/outage.ts";
import { listened, publish } from "../../observe/events.ts";
import { placeOf } from "../../observe/place-of.ts";
import { namesOf } from "../../observe/reason.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../../message/outcome.ts";
import { printedCommand } from "../../message/printed-command.ts";
import { countOthers } from "./health-of-others.ts";
import { reportIfIgnored } from "./report-ignored.ts";
import { isAnsweredNo } from "../stored-webhooks/webhook-rules.ts";

type Announced = Pick<Processed, "outcome" | "error" | "waitsFor">;

// These are part of normal work: the handler asked to wait, the process is stopping, or another process has
// the message.
const ordinary: ReadonlySet<string> = new Set([
  "busy",
  "handler-deferred",
  "interrupted",
  "log-lost",
  "transaction-conflict",
]);
const quarantined: ReadonlySet<string> = new Set(["conflict", "rejected", "late"]);
const withoutId: ReadonlySet<string> = new Set(["no-identity", "invalid-identity", "identity-too-long"]);

/**
 * Reports what happened to a message: to event listeners, to the log, and to the consumer's health. `item`
 * is `undefined` if the message has no id.
 */
export function announce(context: LaneContext, item: Item | undefined, announced: Announced): void {
  const { outcome, error } = announced;
  const message = item?.message;
  const { consumer } = context.name;
  const hasFailed = error !== undefined && !ordinary.has(codeOf(error));
  // A message that failed is stored for its next attempt. The tally is for people, who look for failures.
  const counted = outcome === "stored" && hasFailed ? "failed" : outcome;
  // What succeeds is counted in other schemas, so a stand-in's quarantine must not look like an outage.
  const isStray = context.role !== "own" && quarantined.has(outcome);
  context.tally.add(message?.producer ?? "unknown", isStray ? "stray" : counted);
  // Those from the queue were seen when they came. Only `ids()` depends on ids.
  if (item?.pending === undefined && context.settings.protect.kind === "ids") {
    if (item !== undefined) context.ids.saw(item, outcome);
    else if (withoutId.has(codeOf(error))) context.ids.sawNoId();
  }
  const { route } = context.settings;
  if (context.role !== "detour") {
    // A message from the queue was counted when it came, and so was one that has another outcome already.
    const isNew = item?.pending === undefined && (item?.processed ?? announced) === announced;
    const isTaken = isNew && outcome !== "failed" && outcome !== "busy";
    if (isTaken) context.tally.addToRoute(route.storesAs, "taken");
    if (outcome === "applied") context.tally.addToRoute(route.storesAs, "applied");
    else if (hasFailed && !isStray) context.tally.addToRoute(route.storesAs, "failed");
  }
  if (listened("outcome")) publish("outcome", { consumer, message, outcome, error, route: route.name });
  if (outcome === "applied") {
    if (item !== undefined) reportIfIgnored(context, item);
    if (item?.ignoring === true || (message !== undefined && notesOf(message)?.ignored === true)) return;
    if (item !== undefined) context.breakers.applied(item);
    succeeded(context, message);
  } else if (outcome === "duplicate" || outcome === "superseded") logSkipped(context, message, outcome);
  else if (hasFailed) logFailure(context, item, outcome, error);
  else if (item?.position !== undefined && codeOf(error) === "log-lost") logTaken(context, item.position.log);
}

/** Names the route at the end of a log line. */
export const inRoute = ({ settings: { route } }: LaneContext): string => ` [route ${route.name}]`;

function succeeded(context: LaneContext, message: Message | undefined): void {
  if (context.recent.applied(message))
    context.settings.log.warn(
      `Consumer ${showValue(context.name.consumer)} is no longer failing: messages are applied again.${inRoute(context)}`,
    );
}

function logSkipped(
  context: LaneContext,
  message: Message | undefined,
  outcome: "duplicate" | "superseded",
): void {
  const { log } = context.settings;
  if (!log.detailed) return;
  const which = outcome === "duplicate" ? "the duplicate" : "the superseded message";
  log.debug(
    `Consumer ${showValue(context.name.consumer)} skipped ${which} ${showValue(message?.id, 200)}.${inRoute(context)}`,
  );
}

/** If the broker still counts this process as the owner, nobody reads the partition. */
function logTaken(context: LaneContext, log: string): void {
  context.settings.log.repeated(
    "warn",
    `log-lost${inRoute(context)}`,
    `Consumer ${showValue(context.name.consumer)} has given back records of ${log}, because that partition was taken over. ` +
      `This is normal after a rebalance. If the partition stands still, make sure that only one group reads it, and restart this process.${inRoute(context)}`,
  );
}

function logFailure(
  context: LaneContext,
  item: Item | undefined,
  outcome: Processed["outcome"],
  error: Error,
): void {
  const [message, pending] = [item?.message, item?.pending];
  const { log, route } = context.settings;
  const consumer = `Consumer ${showValue(context.name.consumer)}`;
  const which = message === undefined ? "a message without an id" : `message ${showValue(message.id, 200)}`;
  const text = failureText(context, error);
  const place = context.store.sealer.seals ? undefined : placeOf(error);
  const what = place === undefined ? text : `${text} (at ${place})`;
  // Without an id, the text quotes what a sender wrote. A flood of different texts must not hide other kinds
  // of errors.
  const code = codeOf(error);
  const cause = message === undefined ? code : `${errorShape(code, textOf(error)).group} ${place}`;
  const kind = cause + inRoute(context);
  if (outcome === "failed" || outcome === "stored")
    log.repeated("warn", kind, `${consumer} failed on ${which}: ${what}${inRoute(context)}`);
  else {
    const line = `${consumer} put ${which} into quarantine: ${what.replace(/\.$/, "")}`;
    const command = printedCommand(context.store.schema, "quarantine list --groups", { route: route.name });
    log.repeated("error", kind, `${line}${inRoute(context)}. See: ${command}`);
  }
  if (item !== undefined && isAnsweredNo(item, error)) return;
  // The outage has been reported, and says nothing about the handler.
  if (context.outage.problem !== undefined && isStoreAway(error)) return;
  const arrival = pending === undefined ? "new" : pending.attempts > 0 ? "retry" : "stored";
  // A conflict is a second message with the id of one that may be applied.
  if (!context.recent.failed(outcome === "conflict" ? undefined : message, error, arrival)) return;
  const alarm = `${consumer} is failing: nearly every recent message fails or goes to quarantine. Last error: ${text}${inRoute(context)}`;
  if (pending === undefined || !context.recent.dependsOnOthers()) return log.error(alarm);
  void countOthers(context).then(() => {
    if (context.recent.failing() !== undefined) log.error(alarm);
  });
}

// The inbox's own errors contain the text of their cause.
const textOf = (error: Error): string =>
  error instanceof InboxError ? withoutSecrets(error.message) : errorToStore(error);

/**
 * An error as one short line. Its text may quote a payload, so if the store seals payloads this only names
 * the error.
 */
export function failureText({ store }: LaneContext, error: Error): string {
  if (!store.sealer.seals) return oneLine(textOf(error));
  return `${namesOf(error)} (the text may quote a payload; inbox explain shows it)`;
}

/**
 * Logs that a message meets the locks of others again and again. Otherwise a table that stays locked would go
 * unnoticed.
 */
export function logConflicts(context: LaneContext, { id, conflicts }: Item, cause: unknown): void {
  context.recent.hindered();
  const which = `Consumer ${showValue(context.name.consumer)} could not finish message ${showValue(id, 200)}`;
  const why = cause instanceof Error ? `: ${failureText(context, cause)}` : ".";
  context.settings.log.repeated(
    "warn",
    `conflicts${inRoute(context)}`,
    `${which}: other transactions were in the way ${conflicts} times${why}${inRoute(context)}`,
  );
}
