import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import { bodyJson } from "../../cli/output/body-output.ts";
import { deciderOf, decisionCommand } from "../../cli/command.ts";
import { exitCodes, UsageError } from "../../cli/exit-codes.ts";
import type { Io } from "../../cli/io.ts";
import { duration } from "../../cli/flags/options.ts";
import { changesOf } from "../../cli/flags/repair-options.ts";
import { onStopSignals } from "../../cli/service/stop-signals.ts";
import { ignore, InboxError } from "../../errors.ts";
import { entryMissing } from "../../store/quarantine/decide.ts";
import type { ShownBody } from "../../operate/show-entry.ts";
import { forgetEffects } from "../operate/forget-effects.ts";
import { createOutboxConsole } from "../operate/outbox-console.ts";
import { decideCommand, decisionCommands } from "./decisions.ts";
import {
  connected,
  effectFlags,
  oldCommand,
  printList,
  printOne,
  replacedBy,
  type Call,
} from "./old-command.ts";

const nameFlags = ["destination", "producer", "tenant", "effect-id"];

/** The commands below `inbox outbox`. */
export const outboxCommands = (io: Io): readonly Command[] => [
  connected(io, oldCommand("status", "status"), status),
  connected(io, oldCommand("list", "quarantine list", [...effectFlags, "status", "limit", "after"]), list),
  connected(io, oldCommand("waiting", "waiting", [...nameFlags, "state", "key", "limit", "after"]), waiting),
  connected(io, oldCommand("show", "quarantine show", nameFlags).argument("[id]").option("--payload"), show),
  connected(
    io,
    decisionCommand("repair", replacedBy("quarantine repair"))
      .argument("<id>")
      .requiredOption("--payload <file>")
      .option("--not-arrived"),
    repair,
  ),
  connected(
    io,
    oldCommand("forget", "retention set --effects")
      .requiredOption("--older-than <age>", "how long effects are kept", duration)
      .option("--bodies-older-than <age>", "how long decided entries are kept", duration)
      .option("--every <span>", "repeat until stopped", duration),
    forget,
  ),
  decideCommand(io, "effects", "retry"),
  decideCommand(io, "effects", "discard"),
  ...decisionCommands(io, "effects"),
];

async function status(call: Call): Promise<void> {
  const rows = await createOutboxConsole(call.access).status();
  printList(call, rows, [
    "destination",
    "relays",
    "paused",
    "waiting",
    "due",
    "scheduled",
    "behind",
    "refused",
    "lastError",
  ]);
  if (rows.some((row) => row.refused > 0 || row.paused > 0 || (row.waiting > 0 && row.relays === 0)))
    call.io.end(exitCodes.foundSomething);
}

async function list(call: Call): Promise<void> {
  const rows = await createOutboxConsole(call.access).list(call.filter);
  printList(call, rows, [
    "id",
    "status",
    "refusedAt",
    "destination",
    "producer",
    "effectId",
    "code",
    "error",
  ]);
}

async function waiting(call: Call): Promise<void> {
  const rows = await createOutboxConsole(call.access).waiting(call.filter);
  printList(call, rows, [
    "position",
    "state",
    "dueAt",
    "destination",
    "producer",
    "effectId",
    "key",
    "error",
  ]);
}

const jsonOf = ({ payload, ...rest }: ShownBody): object => ({ ...rest, ...bodyJson(payload) });

async function show(call: Call<{ readonly payload?: true }>): Promise<void> {
  const outbox = createOutboxConsole(call.access);
  const [id] = call.args;
  const { destination, producer, tenant, effectId, payload } = call.flags;
  if (id === undefined && destination && producer && effectId && !payload) {
    const history = await outbox.effect({ destination, producer, tenant, id: effectId });
    if (history === undefined)
      throw new InboxError("entry-missing", "This effect was never requested, or is deleted.");
    return printOne(call, { ...call.filter, ...history });
  }
  if (id === undefined || Object.keys(call.filter).length > 0)
    throw new UsageError("Give either the id of an entry, or --destination, --producer and --effect-id.");
  const entry = await outbox.show(id);
  if (entry === undefined) throw entryMissing(id);
  if (payload) {
    const body = await outbox.body(id);
    if (body === undefined) throw new InboxError("entry-missing", `The body of entry ${id} is gone.`);
    return call.io.printBytes(body.payload ?? new Uint8Array());
  }
  const { body, repair, ...rest } = entry;
  const history = await outbox.effect({
    destination: rest.destination,
    tenant: rest.tenant,
    producer: rest.producer,
    id: rest.effectId,
  });
  printOne(call, { ...rest, ...(body && jsonOf(body)), repair: repair && jsonOf(repair), history });
}

async function repair(
  call: Call<{ readonly payload: string; readonly notArrived?: boolean }>,
): Promise<void> {
  const { io, flags } = call;
  const id = call.args[0]!;
  const outbox = createOutboxConsole(call.access);
  const changes = { ...(await changesOf({ payload: flags.payload })), notArrived: flags.notArrived };
  const { diff, headers, payload } = await outbox.previewRepair(id, changes);
  const decided = flags.dryRun
    ? {}
    : { decision: await outbox.repair(id, changes, await deciderOf(io, flags)), kind: "repair" };
  io.print(
    flags.json
      ? JSON.stringify({ id, effect: jsonOf({ headers, payload }), diff, ...decided })
      : diff.trimEnd(),
  );
}

async function forget(
  call: Call<{ readonly olderThan: number; readonly bodiesOlderThan?: number; readonly every?: number }>,
): Promise<void> {
  const { olderThan: windowMs, bodiesOlderThan: bodyWindowMs, every } = call.flags;
  const { signal, cancel } = onStopSignals();
  try {
    while (!signal.aborted) {
      const forgotten = await forgetEffects({ store: call.store, windowMs, bodyWindowMs, signal });
      printOne(call, forgotten);
      if (every === undefined)
        return call.io.end(forgotten.ended === "busy" ? exitCodes.foundSomething : exitCodes.fine);
      await sleep(every, undefined, { signal }).catch(ignore);
    }
  } finally {
    cancel();
  }
}
