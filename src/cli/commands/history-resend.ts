import type { Command } from "commander";
import { digestIn } from "../../store/explain/by-wire-id.ts";
import { extendedLines, leftOutLines } from "../../operate/resend-lines.ts";
import { carryOutResend, planResend, type ResendFilter, type ResendPlan } from "../../operate/resend.ts";
import { destinationHistories } from "../../store/history/destination-history.ts";
import { lacksEffects } from "../../store/history/lacks-effects.ts";
import { postgres } from "../../store/postgres.ts";
import type { Store } from "../../store/store.ts";
import {
  confirmAtMost,
  deciderOf,
  decisionCommand,
  withStore,
  type DecisionOptions,
  type Opened,
} from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { duration, time, wholeNumber } from "../flags/options.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import type { Io } from "../io.ts";
import { doubtsOption, sayDoubts } from "../output/left.ts";
import { counted } from "../output/table.ts";

interface Options extends DecisionOptions, Omit<ResendFilter, "messageId"> {
  readonly id?: string;
  readonly atMost?: number;
  readonly renew?: number;
}

const notes = `
Queues effects that were sent, from the history of their destination. A relay
sends the same bytes under the same ids and idempotency keys, in each key's
order. Effects that are erased, past their lifetime or still queued are left
out. Read the warnings of --dry-run first.

With --renew, it queues what the receiver has missed instead: the effects that
expired unsent, and those that still wait past their lifetime. It never sends
what was cancelled, discarded or erased.

With many schemas, --at-most limits the sum, and each schema records a decision.
If you interrupt the command, "inbox decisions" shows how many it has queued.

Examples:
  $ inbox history resend --destination partner --since 2030-01-31 --dry-run
  $ inbox history resend --destination partner --key 4711 --at-most 3 --why lost
  $ inbox history resend --destination hooks --tenant acme --renew 3d --dry-run

Exit code 3: it has left out an effect that is neither erased nor still queued,
the history lacks effects of that time, or a filter names something unknown.`;

const lackingText =
  "The history lacks effects of that time, so those are not queued. If you do not need them, begin later with --since.";

const howToRenew = "To send them with a new lifetime, use --renew.";

/** `inbox history resend`: sends the effects in a destination's history again. */
export const historyResendCommand = (io: Io): Command =>
  decisionCommand("resend", "send effects again that a destination has lost", notes)
    .requiredOption("--destination <name>", "the destination of the effects")
    .option("--consumer <name>", "only from this consumer's history (default: that of --module, or all)")
    .option("--producer <name>", "only from this producer (default for a destination of --module: its own)")
    .option("--tenant <name>", "only for this tenant")
    .option("--id <id>", "only this effect")
    .option("--type <type>", "only of this type")
    .option("--key <key>", "only with this key")
    .option(
      "--since <time>",
      "only effects first sent, or expired, at or after this time, such as 2030-01-31T12:00Z",
      time,
    )
    .option("--until <time>", "only effects first sent, or expired, before this time", time)
    .option(
      "--renew <lifetime>",
      "send the effects that expired unsent instead, with this new lifetime, such as 3d",
      duration,
    )
    .option("--at-most <n>", "queue nothing if more effects match", wholeNumber(0, 1e12))
    .addOption(doubtsOption("an unknown name in a filter, or that the history lacks effects"))
    .action((options: Options) => withStore(io, options, (opened) => resend(io, opened, options)));

/** The schemas that have the history. If none has it, the plan of the first says so. */
async function storesWithHistory(
  io: Io,
  { store, pool, parts }: Opened,
  { destination, consumer }: ResendFilter,
): Promise<readonly Store[]> {
  const stores: Store[] = [];
  for (const schema of io.manySchemas ?? []) {
    const own = postgres(pool, { schema, prepare: parts?.definition.prepare });
    const histories = await destinationHistories(own);
    if (
      histories.some((one) => one.destination === destination && (consumer ?? one.consumer) === one.consumer)
    )
      stores.push({ ...own, onlyProducers: store.onlyProducers });
  }
  return stores.length > 0 ? stores : [store];
}

async function resend(io: Io, opened: Opened, options: Options): Promise<void> {
  const { destination, consumer, producer, tenant, id, type, key, since, until, atMost, dryRun } = options;
  const filter = { destination, consumer, producer, tenant, messageId: id, type, key, since, until };
  const named = ({ schema }: Store, line: string): string => (io.manySchemas ? `${schema}: ${line}` : line);
  function print({ schema }: Store, result: object): void {
    if (options.json) io.print(JSON.stringify({ ...(io.manySchemas && { schema }), ...result }));
  }
  const plans = new Map<Store, ResendPlan>();
  for (const store of await storesWithHistory(io, opened, filter)) {
    io.status(named(store, "Counting"));
    plans.set(store, await planResend(store, filter, { renewForMs: options.renew }));
  }
  const previews = [...plans.values()].map(({ preview }) => preview);
  const said = new Set<string>();
  for (const [store, { preview }] of plans) {
    for (const line of preview.warnings)
      said.add(previews.every(({ warnings }) => warnings.includes(line)) ? line : named(store, line));
    for (const line of leftOutLines(preview, howToRenew)) said.add(named(store, line));
  }
  for (const line of said) io.say(line);
  if (previews.some(({ leftOut: { expired, reused } }) => expired + reused > 0))
    io.end(exitCodes.foundSomething);
  const count = previews.reduce((sum, { matched }) => sum + matched, 0);
  // The id under which a tenant's effect was sent is not stored.
  const stored = { ...filter, messageId: digestIn(id) ? undefined : id };
  if (count === 0) await doubtUnmatched(io, opened, { in: "history", filter: stored });
  const outcome = options.renew === undefined ? "sent" : "expired";
  for (const store of id !== undefined && count > 0 ? [] : plans.keys())
    sayDoubts(io, [(await lacksEffects(store, { ...filter, outcome })) && named(store, lackingText)]);
  const fit = `${counted(count, "effect", "effects")} can be ${options.renew === undefined ? "sent again" : "renewed"}`;
  if (count > 0 && (!dryRun || atMost !== undefined))
    await confirmAtMost(io, atMost, { fit, count, verb: "resend", refused: "Nothing was queued." });
  if (dryRun || count === 0) {
    for (const [store, { preview }] of plans) print(store, { ...preview, queued: 0 });
    io.say(`${fit}. Nothing was queued.`);
    if (count > 0) io.say(`To resend, leave out --dry-run, and give --at-most ${count} and --why.`);
    if (count > 0 && options.renew !== undefined)
      io.say("If more effects are about to expire, allow a higher number.");
    return;
  }
  const decider = await deciderOf(io, options);
  let queued = 0;
  const onProgress = (more: number): void => io.status(`${queued + more} of ${count}`);
  for (const [store, plan] of plans) {
    const result = await carryOutResend(store, plan, { ...decider, onProgress });
    queued += result.queued;
    const hasExpiredSince = options.renew !== undefined && result.unsent!.expired > 0;
    if (result.queued < result.matched || hasExpiredSince) io.end(exitCodes.foundSomething);
    print(store, result);
    for (const line of leftOutLines(result, howToRenew))
      if (!said.has(named(store, line))) io.say(named(store, line));
    if (result.decision !== undefined)
      io.say(
        named(
          store,
          `Queued ${counted(result.queued, "effect", "effects")} for the relay, as decision ${result.decision}.`,
        ),
      );
    for (const line of extendedLines(result)) io.say(named(store, line));
  }
}
