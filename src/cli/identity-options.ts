import { Option, type Command } from "commander";
import { as4, edifact, x12 } from "../edi.ts";
import {
  documentFormatNames,
  formatByName,
  formatNames,
  needsProducer,
  type DocumentFormatName,
  type FormatName,
  type FormatOptions,
} from "../message/formats/formats.ts";
import { decoded, type Decoder } from "../message/formats/decoded.ts";
import type { Format } from "../message/formats/format.ts";
import type { IdRule } from "../message/formats/header-value.ts";
import { UsageError } from "./exit-codes.ts";
import { importModule } from "./import-module.ts";

/** A format that `--identity` takes. */
export type IdentityName = FormatName | DocumentFormatName;

const documentFormats = { as4, edifact, x12 };

/** Whether messages of a format are whole documents. A line means nothing in these. */
export const isDocumentFormat = (name: IdentityName): name is DocumentFormatName =>
  (documentFormatNames as readonly string[]).includes(name);

/** Where messages have their ids. */
export interface IdentityOptions {
  readonly identity?: IdentityName;
  readonly producer?: string;
  readonly idPath?: string;
  readonly idHeader?: string;
  readonly idRule?: IdRule;
  readonly keyPath?: string;
  readonly typePath?: string;
  /** The function of the module that `--decoder` names. */
  readonly decode?: Decoder;
}

/** The same options for all commands that read messages. */
export const addIdentityOptions = (command: Command): Command =>
  command
    .addOption(
      new Option(
        "--identity <name>",
        "the format of the messages (default: guessed from the first lines)",
      ).choices([...formatNames, ...documentFormatNames].sort()),
    )
    .option("--id-path <path>", "the field with the id: /order/id or order.id")
    .option("--id-header <name>", "the header with the id")
    .addOption(new Option("--id-rule <rule>", "how the id header is read").choices(["text", "uuid"]))
    .option("--producer <name>", "who produced the messages, if they do not say so")
    .option("--key-path <path>", "the field with the key: messages with the same key keep their order")
    .option("--type-path <path>", "the field with the type")
    .option("--decoder <file>", "a module that decodes each body first, such as Avro")
    .hook("preAction", loadDecoder);

async function loadDecoder(command: Command): Promise<void> {
  const file = command.getOptionValue("decoder") as string | undefined;
  if (file === undefined) return;
  const { default: decode } = await importModule(file);
  if (typeof decode !== "function")
    throw new UsageError(`The default export of ${file} must be a function that decodes a body.`);
  command.setOptionValue("decode", decode);
}

/** Whether `--producer` is missing for messages of a format. */
export const lacksProducer = (name: IdentityName, { producer }: IdentityOptions): boolean =>
  producer === undefined && needsProducer(name);

export const producerMissing =
  "The messages do not say who produced them: give --producer NAME. It is part of every identity, so give the same name " +
  "wherever they come from.";

/** A format and its name. */
export interface NamedFormat {
  readonly name: IdentityName;
  readonly format: Format;
}

/** The format that the options name; `undefined` if they name none. Throws a usage error if they do not fit together. */
export function givenFormat(options: IdentityOptions): NamedFormat | undefined {
  const { identity, idPath, idHeader, idRule } = options;
  if (identity === "json" && idPath === undefined)
    throw new UsageError("--identity json needs --id-path, such as --id-path /id.");
  if (identity === "header" && idHeader === undefined)
    throw new UsageError("--identity header needs --id-header.");
  if (idRule !== undefined && idHeader === undefined) throw new UsageError("--id-rule needs --id-header.");
  if (identity === undefined && idHeader !== undefined && idPath !== undefined)
    throw new UsageError("Give either --id-header or --id-path.");
  const name = identity ?? (idHeader !== undefined ? "header" : idPath !== undefined ? "json" : undefined);
  const { decode } = options;
  if (decode === undefined) return name && { name, format: makeFormat(name, options) };
  if (name === undefined) throw new UsageError("--decoder needs --identity, --id-path or --id-header.");
  return { name, format: decoded(decode, makeFormat(name, options)) };
}

/** The format of a name with the options that were given; without a producer it is "?". Throws a usage error for paths that the format does not take. */
export function makeFormat(name: IdentityName, options: IdentityOptions): Format {
  const { producer, idPath, idHeader, idRule, keyPath, typePath } = options;
  if (name !== "json" && (keyPath ?? typePath) !== undefined)
    throw new UsageError(`--key-path and --type-path go with --id-path alone, not with ${name}.`);
  if (isDocumentFormat(name)) return documentFormats[name]();
  return formatByName(name, {
    producer: lacksProducer(name, options) ? "?" : producer,
    idHeader,
    idRule,
    idPath: asPointer(idPath),
    keyPath: asPointer(keyPath),
    typePath: asPointer(typePath),
  } as FormatOptions[FormatName]);
}

/** `order.id` and `/order/id` are the same path on the command line; formats take JSON pointers. */
export const asPointer = (path: string | undefined): string | undefined =>
  path === undefined || path === "" || path.startsWith("/")
    ? path
    : path
        .split(".")
        .map((name) => `/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`)
        .join("");
