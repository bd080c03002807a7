import { basename } from "node:path";
import { Option, type Command } from "commander";
import type { FingerprintOptions } from "../../message/fingerprint.ts";
import type { RawDelivery } from "../../message/formats/format.ts";
import {
  identifyDeliveries,
  type Identified,
  type IdentifiedMessage,
  type SeenIdentities,
} from "../../message/formats/identify.ts";
import { usualMaxLineBytes } from "../../message/limits.ts";
import { showValue } from "../../util/show-value.ts";
import { command } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { decodedAhead } from "../../message/formats/undecoded.ts";
import { beginningOfInput, chooseIdentity, streamDeliveries } from "../input/file-identity.ts";
import {
  addIdentityOptions,
  givenFormat,
  lacksProducer,
  producerMissing,
  type IdentityOptions,
} from "../flags/identity-options.ts";
import type { Io } from "../io.ts";
import { moduleOption, wholeNumber } from "../flags/options.ts";
import { CommandInput, maxDocumentBytes } from "../input/read-input.ts";
import type { SourceFlags } from "../input/run-source.ts";

interface Options extends IdentityOptions, SourceFlags {
  readonly fingerprint?: "bytes" | "json";
  readonly except?: readonly string[];
  readonly json?: true;
}

const notes = `
Reads files as "inbox run" does, but needs no database. A file can hold a single
document, one document per line, an array, or captured deliveries with their
headers. These captures are supported:

  - an object such as {"headers": {...}, "body": "..."}
  - a list of such objects under "deliveries" or "messages"
  - the output of "aws sqs receive-message" or "kcat -J"
  - a Lambda event from SQS or SNS

Examples:
  $ inbox identify event.json
  $ inbox identify event.json --module consumer.ts --route payments
  $ inbox identify first.edi resend.edi
  $ inbox identify queue.json --identity sqs --id-path /eventId --producer shop
  $ curl -s https://example.test/event | inbox identify -

Exit code 3: a message would go to quarantine.`;

/** `inbox identify`: shows which identity, fingerprint, key and time the inbox reads from files, and why. */
export const identifyCommand = (io: Io): Command =>
  addIdentityOptions(command("identify", "show which id the inbox reads from a message, and why", notes))
    .argument("<files...>", "files to read; - reads stdin")
    .addOption(
      new Option("--fingerprint <by>", "how payloads are compared (default: depends on the format)").choices([
        "bytes",
        "json",
      ]),
    )
    .option(
      "--except <pointers...>",
      "with --fingerprint json: JSON pointers to fields that may differ between duplicates",
    )
    .option(
      "--max-line-bytes <n>",
      "reject longer lines, as inbox run does",
      wholeNumber(1, 512 * 1024 * 1024),
    )
    .option("--max-file-bytes <n>", "reject larger documents", wholeNumber(1, 1024 * 1024 * 1024))
    .addOption(moduleOption())
    .action(async (files: readonly string[], flags: Options) => {
      const options: Options = io.declared?.reading(flags, { storesIds: false }) ?? flags;
      givenFormat(options);
      const fingerprint = io.declared?.definition.fingerprint ?? fingerprintOf(options);
      const seen: SeenIdentities = new Map();
      const complain = (text: string): void => {
        io.say(text);
        io.end(exitCodes.foundSomething);
      };
      const { tenant, maxLineBytes = usualMaxLineBytes } = options;
      const maxBytes = options.maxFileBytes ?? Math.max(maxDocumentBytes, maxLineBytes);
      const withTenant = (one: RawDelivery): RawDelivery => (tenant === undefined ? one : { ...one, tenant });
      for (const file of files) {
        const input = new CommandInput(file);
        const channel = file === "-" ? "stdin" : basename(file);
        const identity = chooseIdentity(channel, await beginningOfInput(input, maxBytes), options, io.say);
        if (typeof identity === "string") {
          complain(identity);
          await input.close();
          continue;
        }
        const { name, format, guessed } = identity;
        if (lacksProducer(name, options)) complain(producerMissing);
        let first = 1;
        const reading = { channel, maxBytes, maxLineBytes };
        for await (const deliveries of streamDeliveries(input, reading, identity)) {
          const all = identifyDeliveries(deliveries.map(withTenant), {
            format: await decodedAhead(format, deliveries),
            fingerprint,
            file,
            seen,
            first,
          });
          first += all.length;
          for (const { number, result } of all) {
            const title = `${showValue(file, 200).slice(1, -1)} #${number} (${name})`;
            io.print(
              options.json
                ? JSON.stringify({ file, number, format: name, guessed, ...result })
                : [title, ...linesOf(file, result)].join("\n"),
            );
            if (result.kind === "rejected" || (result.kind === "message" && result.verdict.is === "conflict"))
              io.end(exitCodes.foundSomething);
          }
        }
        if (first === 1) io.say(`${channel} is empty.`);
      }
    });

function fingerprintOf({ fingerprint, except }: Options): FingerprintOptions | undefined {
  if (except !== undefined && fingerprint !== "json")
    throw new UsageError("--except needs --fingerprint json.");
  if (fingerprint === undefined) return undefined;
  return fingerprint === "json" ? { by: "json", except } : { by: "bytes" };
}

function linesOf(file: string, message: Identified["result"]): readonly string[] {
  if (message.kind === "ignored") return [`  ignored      ${message.reason}`];
  if (message.kind === "rejected") return [`  quarantine   ${message.code}: ${message.text}`];
  const { tenant, producer, id, fingerprint, payloadBytes, key, time, type, why } = message;
  const { digest, mode } = fingerprint;
  const lines: readonly (readonly [name: string, value: string | undefined, why?: string])[] = [
    ["tenant", tenant === "" ? undefined : showValue(tenant, 300)],
    ["producer", showValue(producer, 600)],
    ["id", showValue(id, 1100), why.identity],
    ["fingerprint", digest === "" ? "none" : `${digest} (mode ${mode})`, why.fingerprint],
    ["payload", payloadBytes === undefined ? "none, a tombstone" : `${payloadBytes} bytes`, why.payload],
    ["key", key === undefined ? "none" : showValue(key, 200), why.key],
    ["time", time?.toISOString() ?? "none", why.time],
    ["type", type === undefined ? undefined : showValue(type, 200)],
    ["warning", message.warning],
    ["verdict", verdictText(file, message)],
  ];
  return lines.flatMap(([name, value, reason = "none"]) => {
    if (value === undefined) return [];
    const line = `  ${name.padEnd(12)} ${value}`;
    return reason === "" || reason === "none" ? [line] : [line, `  ${"".padEnd(12)}   ${reason}`];
  });
}

function verdictText(file: string, { verdict }: IdentifiedMessage): string {
  if (verdict.is === "new") return "new";
  const where = verdict.file === file ? "" : `${showValue(verdict.file, 200).slice(1, -1)} `;
  return `${verdict.is} of ${where}#${verdict.of}`;
}
