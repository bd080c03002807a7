import type { Command } from "commander";
import { checkedDecider } from "../../operate/decider.ts";
import { findPart, otherPauses, turnAwayText } from "../../operate/pause-part.ts";
import { isPartPaused, partName, recordPartPause, type Pausable } from "../../store/queue/part-pauses.ts";
import { isPaused, recordPause } from "../../store/queue/pauses.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions, type Opened } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { cell } from "../output/table.ts";

type Options = DecisionOptions & Omit<Pausable, "consumer">;

const notes = `
A pause reaches all processes within two seconds. Running handlers finish. The
pause survives restarts, and lasts until you run "inbox resume".

New messages wait at the broker. Webhooks are stored, and applied when you
resume. A route whose callers act on its answer, as with keepFailed: false,
responds with 503 and stores nothing, so they must retry. Code that calls
process() must retry too.

With --route, the consumer's other routes keep running. With --destination,
handlers keep running, and their effects for that destination wait in order.
Resume each pause separately.

With --module, you can pause anything before its first deployment.
If several consumers have the same route name, name the consumer. A route stays
paused if you rename it with formerNames. Pausing a destination affects all
consumers in the schema.

A paused Kafka source keeps its partitions. If another route stores a message,
it waits behind the paused route's stored messages with that key, and so do all
later ones.

Examples:
  $ inbox pause accounting --why "the tax rates are wrong"
  $ inbox resume accounting --why "the rates are corrected"
  $ inbox pause --route refunds --why "wrong amounts"
  $ inbox pause --destination payouts --why "wrong accounts"`;

const texts = {
  pause: { help: "pause a consumer, a route or a destination", done: "paused", same: "is paused already" },
  resume: { help: "resume a paused consumer, route or destination", done: "resumed", same: "is not paused" },
};

type Kind = keyof typeof texts;

const commandTo = (kind: Kind, io: Io): Command =>
  decisionCommand(kind, texts[kind].help, notes)
    .argument("[consumer]", "the consumer's name, as shown by inbox status; not needed with --module")
    .option("--route <name>", "only this route")
    .option("--destination <name>", "only effects sent to this destination")
    .action((given: string | undefined, { route, destination, ...options }: Options) => {
      const consumer = io.declared?.definition.name ?? given;
      if ((consumer ?? route ?? destination) === undefined)
        throw new UsageError("Name the consumer, or give --module.");
      if (destination !== undefined && (given ?? route) !== undefined)
        throw new UsageError(
          "Consumers share their destinations. Give --destination without a consumer or --route.",
        );
      io.declared?.agree("The name", given, consumer);
      const wanted = destination === undefined ? { consumer, route } : { destination };
      return withStore(io, options, (opened) => decide(io, opened, { ...options, kind, wanted }));
    });

async function decide(
  io: Io,
  { store }: Opened,
  { kind, wanted, ...options }: DecisionOptions & { readonly kind: Kind; readonly wanted: Pausable },
): Promise<void> {
  const isWhole = (wanted.route ?? wanted.destination) === undefined;
  const part = wanted.route === undefined ? wanted : await findPart(store, wanted);
  let changed: boolean;
  if (options.dryRun)
    changed =
      (await (isWhole ? isPaused(store, part.consumer!) : isPartPaused(store, part))) !== (kind === "pause");
  else {
    const decider = checkedDecider(await deciderOf(io, options));
    changed = await (isWhole
      ? recordPause(store, { kind, consumer: part.consumer! }, decider)
      : recordPartPause(store, { kind, part }, decider));
  }
  const { done, same } = texts[kind];
  const name = partName(part, cell).replace(/^the /, isWhole ? "the " : "The ");
  io.say(`${name} ${changed ? `${options.dryRun ? "would be" : "is"} ${done}` : same}.`);
  const turnedAway = kind === "pause" ? await turnAwayText(store, part) : undefined;
  if (turnedAway !== undefined) io.say(`warning: ${turnedAway}`);
  const stillPaused = kind === "resume" ? await otherPauses(store, part) : [];
  if (stillPaused.length > 0)
    io.say(`Still paused: ${stillPaused.join("; ")}. Each pause needs its own resume.`);
  const more = { turnedAway, stillPaused: stillPaused.length > 0 ? stillPaused : undefined };
  if (options.json) io.print(JSON.stringify({ ...part, paused: kind === "pause", changed, ...more }));
}

/** `inbox pause`: no process starts a handler of a consumer or a route any more, or sends to a destination. */
export const pauseCommand = (io: Io): Command => commandTo("pause", io);

/** `inbox resume`: ends a pause. */
export const resumeCommand = (io: Io): Command => commandTo("resume", io);
