import { once } from "node:events";
import type { Command } from "commander";
import { deciderOf, decisionCommand } from "../../cli/command.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { httpAddress, serveHealth, type HttpAddress } from "../../cli/service/health-server.ts";
import type { Io } from "../../cli/io.ts";
import { duration, wholeNumber } from "../../cli/flags/options.ts";
import { onStopSignals } from "../../cli/service/stop-signals.ts";
import { needsAttention } from "../../operate/retention/retention-status.ts";
import { createCleanup, type Sweep } from "../operate/cleanup.ts";
import { createRetentionAdmin } from "../retention.ts";
import { connected, oldCommand, printList, printOne, replacedBy, type Call } from "./old-command.ts";
import { warnOfMinutes } from "../../cli/flags/typed-values.ts";

const windowOf = (text: string): number => (text === "forever" ? Infinity : duration(text));

/** The old commands below `inbox retention`. */
export const retentionCommands = (io: Io): readonly Command[] => [
  connected(io, oldCommand("status", "status"), status),
  connected(io, oldCommand("rotate", "retention clean --rotate"), rotate),
  connected(
    io,
    decisionCommand("window", replacedBy("retention set"))
      .argument("<duration>", "such as 14d, or forever", windowOf)
      .requiredOption("--consumer <name>")
      .option("--producer <name>"),
    setWindow,
  ),
  connected(
    io,
    oldCommand("run", "retention clean")
      .option("--once")
      .option("--every <duration>", "how often old ids are deleted", duration)
      .option("--skew <duration>", "how far clocks of producers may be ahead", duration)
      .option("--duty <percent>", "how much of the time is spent on deleting", wholeNumber(1, 100))
      .option("--health <address>", "serve health at this port, or host:port", httpAddress),
    run,
  ),
];

async function status(call: Call): Promise<void> {
  const found = await createCleanup({ store: call.store }).status();
  if (call.flags.json) printOne(call, found);
  else printList(call, found.consumers, ["consumer", "producer", "windowMs", "forgottenTo", "waitsFor"]);
  if (needsAttention(await call.admin.retention())) call.io.end(exitCodes.foundSomething);
}

async function rotate(call: Call): Promise<void> {
  const rotated = await createCleanup({ store: call.store }).rotate();
  printOne(call, rotated);
  if (rotated.ended === "busy" || rotated.ended === "waits") call.io.end(exitCodes.foundSomething);
}

async function setWindow(call: Call<{ readonly consumer: string }>): Promise<void> {
  const { consumer, producer, dryRun } = call.flags;
  const scope = { consumer, producer };
  const admin = createRetentionAdmin(call);
  const windowMs = call.args[0] === "forever" ? undefined : duration(call.args[0]!);
  if (windowMs !== undefined) warnOfMinutes(call.io, windowMs);
  if (!dryRun)
    return printOne(call, await admin.setWindow(scope, windowMs, await deciderOf(call.io, call.flags)));
  printOne(call, { identities: windowMs === undefined ? 0 : await admin.countOlder(scope, windowMs) });
}

interface RunFlags {
  readonly once?: true;
  readonly every?: number;
  readonly skew?: number;
  readonly duty?: number;
  readonly health?: HttpAddress;
}

async function run(call: Call<RunFlags>): Promise<void> {
  const { io, store, flags } = call;
  const onSweep = (swept: Sweep): void => {
    if (flags.json) printOne(call, swept);
    io.say(
      swept.ended === "busy" ? "Another process is deleting ids now." : `Ids deleted: ${swept.identities}.`,
    );
  };
  const cleanup = createCleanup({
    store,
    everyMs: flags.every,
    skewMs: flags.skew,
    dutyPercent: flags.duty,
    onSweep,
  });
  const server =
    flags.health &&
    (await serveHealth(flags.health, () => ({
      well: ["ok", "idle"].includes(cleanup.health().status),
      body: cleanup.health(),
    })));
  if (server !== undefined) io.say(`Health at ${server.address.host} port ${server.address.port}.`);
  const { signal, cancel } = onStopSignals();
  try {
    if (flags.once) {
      const swept = await cleanup.once({ signal });
      if (swept.ended === "busy") onSweep(swept);
      if (swept.consumers.some(({ windowMs, waitsFor }) => windowMs !== undefined && waitsFor.length > 0))
        io.end(exitCodes.foundSomething);
    } else {
      await cleanup.start();
      if (!signal.aborted) await once(signal, "abort");
    }
  } finally {
    await cleanup.stop();
    cancel();
    await server?.close();
  }
}
