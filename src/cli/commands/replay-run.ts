import type { Command } from "commander";
import { planReplay, type ReplayPlan } from "../../operate/replay/plan-replay.ts";
import { replay, type Replay } from "../../operate/replay/replay.ts";
import { countQuarantine } from "../../store/quarantine/list-quarantine.ts";
import { countWaiting } from "../../store/queue/list-waiting.ts";
import type { Store } from "../../store/store.ts";
import { confirmCount, deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { loggerFor, type Io } from "../io.ts";
import { loadHandler } from "../load-handler.ts";
import { wholeNumber } from "../options.ts";
import { addReplayOptions, openReplaySource, policyOf, type ReplayFlags } from "../replay-options.ts";
import { countsLine, planLines } from "../replay-output.ts";
import { defaultLanes } from "../run-source.ts";
import { watchRun } from "../stop-signals.ts";
import { cell, counted } from "../table.ts";
import { printedCommand } from "../../message/printed-command.ts";
import type { Logger } from "../../observe/log.ts";

interface Options extends ReplayFlags, DecisionOptions {
  readonly rate: number;
  readonly atMost?: number;
  readonly handlerVersion?: string;
  readonly lanes?: number;
  readonly resume: boolean;
}

const notes = `
Messages are processed under another name, never the original consumer's. Each
one is applied once under that name, even if the replay is killed and started
again. A new run continues where one stopped that did not reach its end. What
the original consumer has applied does not change.

The handler is a module, as for "inbox run". It builds the read model or the
projection, or makes the correction.

Examples:
  $ inbox replay run --dry-run --of accounting --compensate rounding-2030 \\
      --applied-by 2 --source payments.ndjson
  $ inbox replay run fix.ts --of accounting --compensate rounding-2030 \\
      --applied-by 2 --source payments.ndjson --why "version 2 rounded down"
  $ inbox replay run view.ts --of accounting --rebuild-as accounting-view \\
      --source payments.ndjson
  $ inbox replay run balances.ts --projection balances@3 --stored archive

Exit code 3: something waits or is in quarantine.`;

/** `inbox replay run`: handles messages again under a policy. */
export const replayRunCommand = (io: Io): Command =>
  addReplayOptions(decisionCommand("run", "handle messages again under a policy, at a limited rate", notes))
    .argument("[handler]", "a JavaScript or TypeScript module; not needed with --dry-run")
    .option("--rate <n>", "messages a second at most", wholeNumber(1, 1_000_000), 1_000)
    .option("--at-most <n>", "confirms how many messages may run", wholeNumber(0, 1e12))
    .option("--no-resume", "start at the beginning of the source, even if an earlier run can be continued")
    .action(async (handlerPath: string | undefined, options: Options) => {
      const policy = policyOf(options);
      if (handlerPath === undefined && !options.dryRun)
        throw new UsageError("Give the module with the handler, or --dry-run.");
      // A correction takes only what the original has applied in each schema.
      const hasOneSource = (options.source ?? options.kafka ?? options.storedSchema) !== undefined;
      const isForSeveral = (io.manySchemas?.length ?? 1) > 1;
      if (isForSeveral && hasOneSource && policy.kind !== "compensate" && !options.dryRun)
        throw new UsageError(
          "This would apply every message once for each schema. Name one schema, and give it only its own messages.",
        );
      const loaded = handlerPath === undefined ? undefined : await loadHandler(handlerPath);
      const lanes = options.lanes ?? loaded?.options.lanes ?? defaultLanes;
      await withStore(io, { ...options, maxConnections: lanes + 5 }, async (opened) => {
        const { store, pool } = opened;
        const { source, close } = await openReplaySource(io, options, opened);
        try {
          const { onWarning, logger } = planWarnings(io);
          const plan = await planReplay({ store, policy, source, onWarning });
          if (options.dryRun || loaded === undefined)
            return io.print(options.json ? JSON.stringify(plan) : planLines(plan).join("\n"));
          await confirm(io, plan, options.atMost);
          const decider = await deciderOf(io, options);
          await loaded.prepare?.(pool);
          // The policy names the consumer, whatever the module says.
          const { consumer: _, ...inbox } = loaded.options;
          const handlerVersion = options.handlerVersion ?? inbox.handlerVersion;
          const running = replay({
            store,
            policy,
            source,
            handler: loaded.handler,
            ...decider,
            messagesPerSecond: options.rate,
            // Several schemas share the group, so its offsets are those of the schema that ran last.
            fromStart: !options.resume || (isForSeveral && options.kafka !== undefined),
            inbox: { logger, ...inbox, lanes, handlerVersion },
          });
          await finish(io, running, { ...options, plan, store });
        } finally {
          await close();
        }
      });
    });

/** The run meets the same warnings as its plan, so `logger` leaves out those that `onWarning` has printed. */
function planWarnings(io: Io): { readonly onWarning: (text: string) => void; readonly logger: Logger } {
  const printed = new Set<string>();
  const logger = loggerFor(io);
  return {
    onWarning(text) {
      printed.add(text);
      io.say(text);
    },
    logger: {
      ...logger,
      warn(text) {
        // A run puts its source's name before a warning. If the run repeats a warning, the trouble lasts, so that one is printed.
        const known = [...printed].find((one) => text.endsWith(one));
        if (known === undefined) logger.warn(text);
        else printed.delete(known);
      },
    },
  };
}

/** Asks for the number of messages, which people only know if they have read the plan. */
async function confirm(io: Io, plan: ReplayPlan, atMost: number | undefined): Promise<void> {
  const fit = `${counted(plan.wouldRun, "message", "messages")} would run under ${cell(plan.consumer)}`;
  if (atMost === undefined) {
    for (const line of planLines(plan)) io.say(line);
    const question = {
      fit,
      count: plan.wouldRun,
      verb: "run",
      option: "--at-most",
      refused: "Nothing was run.",
    };
    await confirmCount(io, question);
  } else if (plan.wouldRun > atMost)
    throw new UsageError(`${fit}, more than --at-most ${atMost}. Nothing was run.`);
}

async function finish(
  io: Io,
  running: Replay,
  { plan, store, json, schema }: Options & { readonly plan: ReplayPlan; readonly store: Store },
): Promise<void> {
  const { result } = await watchRun(io, running, () => countsLine(plan.policy, running.counts()));
  const { counts, ended, consumer } = result;
  if (json) io.print(JSON.stringify(result));
  io.say(`${ended === "done" ? "Done" : "Stopped"}: ${countsLine(plan.policy, counts)}.`);
  const missing = plan.original?.withoutBody ?? 0;
  if (missing > 0)
    io.say(
      `Not in the source: ${counted(missing, "message", "messages")} that ${cell(plan.of)} has applied.`,
    );
  if (ended === "stopped") io.say("Run the same command again to continue.");
  const isQuarantined = counts.rejected + counts.conflicts + counts.late > 0;
  if (!isQuarantined && (counts.stored === 0 || !(await hasUnsettled(store, consumer)))) return;
  io.say(
    `See: ${printedCommand(schema, "quarantine list", { consumer })}, and ${printedCommand(schema, "waiting")}`,
  );
  io.end(exitCodes.foundSomething);
}

/** A message that counts as stored may have been applied later in the run, or may be a copy of a discarded message. */
const hasUnsettled = async (store: Store, consumer: string): Promise<boolean> =>
  (await countWaiting(store, { consumer })) > 0 ||
  (await countQuarantine(store, { consumer, status: "open" }, undefined)) > 0;
