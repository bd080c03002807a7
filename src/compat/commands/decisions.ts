import type { Command } from "commander";
import { confirmCount, deciderOf, decisionCommand, storeCommand } from "../../cli/command.ts";
import { exitCodes, UsageError } from "../../cli/exit-codes.ts";
import type { Io } from "../../cli/io.ts";
import { wholeNumber } from "../../cli/flags/options.ts";
import { onStopSignals } from "../../cli/service/stop-signals.ts";
import { InboxError } from "../../errors.ts";
import { printable } from "../../message/show-value.ts";
import { entryMissing } from "../../store/quarantine/decide.ts";
import type { DecisionKind } from "../../store/quarantine/quarantine-filter.ts";
import type { OutboxConsole } from "../operate/effect-types.ts";
import { createOutboxConsole } from "../operate/outbox-console.ts";
import { createQuarantine, type Quarantine } from "../operate/quarantine.ts";
import { Side } from "../operate/side.ts";
import {
  connected,
  effectFlags,
  messageFlags,
  oldCommand,
  printList,
  printOne,
  replacedBy,
  withFlags,
  type Call,
} from "./old-command.ts";

type SideName = "messages" | "effects";

const flagsOf = { messages: messageFlags, effects: effectFlags };
const deskOf = (side: SideName, { access }: Call): Quarantine | OutboxConsole =>
  side === "messages" ? createQuarantine(access) : createOutboxConsole(access);

/** The commands that `quarantine` and `outbox` both had. */
export const decisionCommands = (io: Io, side: SideName): readonly Command[] => [
  connected(
    io,
    oldCommand("groups", "quarantine list --groups", [...flagsOf[side], "status", "limit"]),
    async (call) => {
      const groups = await deskOf(side, call).groups(call.filter, call.flags.limit);
      printList(
        call,
        [...groups],
        ["group", "count", side === "messages" ? "consumer" : "destination", "code", "sample", "error"],
      );
    },
  ),
  connected(io, oldCommand("decisions", "decisions", ["limit"]), async (call) =>
    printList(call, await deskOf(side, call).decisions(call.flags.limit), [
      "id",
      "kind",
      "at",
      "by",
      "decided",
      "filter",
      "why",
    ]),
  ),
  connected(
    io,
    storeCommand("resume", "deprecated: workers and relays finish decisions").argument("[decision]"),
    async (call) => {
      const [wanted] = call.args;
      const left = (await deskOf(side, call).unfinished()).filter(({ id }) => id === (wanted ?? id));
      if (left.length === 0) io.say("There is no such unfinished decision.");
      if (left.length === 0 && wanted !== undefined) io.end(exitCodes.failed);
      for (const { id } of left) await carryOut(call, side, id);
    },
  ),
];

/** A command that decides about entries of one side. */
export function decideCommand(io: Io, side: SideName, kind: DecisionKind): Command {
  const command = withFlags(
    decisionCommand(kind, replacedBy(`quarantine ${kind === "apply" ? "retry --late" : kind}`)),
    flagsOf[side],
  )
    .argument("[ids...]")
    .option("--all", "all open entries")
    .option("--expected <n>", "how many entries match", wholeNumber(0, 2_147_483_647));
  return connected(io, command, (call) => {
    const { args, filter, flags } = call;
    if ([args.length, Object.keys(filter).length, flags.all].filter(Boolean).length !== 1)
      throw new UsageError("Give either ids, or a filter, or --all.");
    if (kind === "apply" && (filter.code ?? "late") !== "late")
      throw new UsageError("Only late entries are applied. Leave --code out.");
    if (args.length === 0) return decideMany(call, side, kind);
    return flags.dryRun ? previewEach(call, side) : decideEach(call, side, kind);
  });
}

async function previewEach(call: Call, side: SideName): Promise<void> {
  const bodies = ["body", "headers", "payload", "repair", "repaired"];
  for (const id of call.args) {
    const entry = await deskOf(side, call).show(id);
    if (entry === undefined) throw entryMissing(id);
    printOne(call, Object.fromEntries(Object.entries(entry).filter(([name]) => !bodies.includes(name))));
  }
}

async function decideEach(call: Call, side: SideName, kind: DecisionKind): Promise<void> {
  const { io, admin, store, flags } = call;
  const decider = await deciderOf(io, flags);
  for (const id of call.args) {
    try {
      const decision = await admin.decide(kind, await new Side(store, side).own(id), decider);
      if (flags.json) printOne(call, { id, decision, kind });
      io.say(`Entry ${id}: ${kind === "discard" ? "discarded" : "will be processed again"}.`);
    } catch (error) {
      if (!(error instanceof InboxError) || error.retryable) throw error;
      if (flags.json) printOne(call, { id, error: { code: error.code, message: error.message } });
      io.say(`inbox: ${printable(error.message)}`);
      io.end(exitCodes.failed);
    }
  }
}

async function decideMany(call: Call, side: SideName, kind: DecisionKind): Promise<void> {
  const { io, store, flags } = call;
  const desk = deskOf(side, call);
  const filter = kind === "apply" ? { ...call.filter, code: "late" } : call.filter;
  const count = await desk.count(filter);
  if (flags.dryRun) {
    printOne(call, {
      [side === "messages" ? "entries" : "effects"]: count,
      groups: await desk.groups(filter, 1_000),
    });
    return io.say(`To decide about them, add --expected ${count}.`);
  }
  if (flags.expected === undefined)
    await confirmCount(io, {
      fit: `Open entries that match: ${count}`,
      count,
      verb: kind,
      option: "--expected",
      refused: "Nothing was decided.",
    });
  const decider = { ...(await deciderOf(io, flags)), expected: flags.expected ?? count };
  const { effectId, messageId = effectId, ...rest } = filter;
  const { id } = await new Side(store, side).decideMany(kind, { ...rest, messageId }, decider);
  await carryOut(call, side, id);
}

async function carryOut(call: Call, side: SideName, id: string): Promise<void> {
  const { signal, cancel } = onStopSignals();
  const decision = await deskOf(side, call).carryOn(id, { signal }).finally(cancel);
  if (call.flags.json) printOne(call, decision);
  call.io.say(`Decision ${id}: ${decision.kind}, ${decision.decided} of ${decision.matched} entries.`);
  if (decision.skipped > 0 || decision.finishedAt === undefined) call.io.end(exitCodes.foundSomething);
}
