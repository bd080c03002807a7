import { Option, type Command } from "commander";
import { as4, edifact, x12 } from "../../edi.ts";
import {
  documentFormatNames,
  formatByName,
  formatNames,
  needsProducer,
  type DocumentFormatName,
  type FormatName,
  type FormatOptions,
} from "../../message/formats/formats.ts";
import { schemes, type SchemeName } from "../../message/senders/older-names.ts";
import { decoded, type Decoder } from "../../message/formats/decoded.ts";
import type { Format } from "../../message/formats/format.ts";
import type { IdRule } from "../../message/formats/header-value.ts";
import type { PartOptions } from "../../message/formats/parts.ts";
import { UsageError } from "../exit-codes.ts";
import { importModule } from "../loader/import-module.ts";
import { routeOption } from "./options.ts";

/** A format that `--identity` takes. */
export type IdentityName = FormatName | DocumentFormatName;

const documentFormats = { as4, edifact, x12 };

/** Whether messages of a format are whole documents. A line means nothing in these. */
export const isDocumentFormat = (name: IdentityName): name is DocumentFormatName =>
  (documentFormatNames as readonly string[]).includes(name);

/** Where messages have their ids. */
export interface IdentityOptions extends Omit<
  PartOptions,
  "tenantFrom" | "typeFrom" | "keyFrom" | "producerAliases"
> {
  readonly identity?: IdentityName;
  readonly producer?: string;
  /** The producer if the format needs one and none is given. */
  readonly usualProducer?: string;
  readonly idPath?: string;
  readonly idHeader?: string;
  readonly idRule?: IdRule;
  readonly tenantPath?: string;
  readonly tenantHeader?: string;
  /** The function of the module that `--decoder` names. */
  readonly decode?: Decoder;
  readonly route?: string;
  /** The format of a declared route, in place of all other options. */
  readonly routeFormat?: Format;
}

/** Adds the options with which `inbox identify` tries a format that no route declares. */
export const addIdentityOptions = (command: Command): Command =>
  command
    .addOption(routeOption())
    .addOption(
      new Option("--identity <name>", "the message format (default: detected from the first lines)").choices(
        allFormats.toSorted(),
      ),
    )
    .option("--id-path <path>", "the field with the id, such as /order/id or order.id")
    .option("--id-header <name>", "the header with the id")
    .addOption(new Option("--id-rule <rule>", "how the id header is read").choices(["text", "uuid"]))
    .option("--producer <name>", "the producer, for messages that do not name one")
    .option("--key-path <path>", "the field with the ordering key")
    .option("--type-path <path>", "the field with the type")
    .option("--time-path <path>", "the field with the time at which the message was sent")
    .option("--tenant-path <path>", "the field with the tenant")
    .option("--key-header <name>", "the header with the ordering key")
    .option("--type-header <name>", "the header with the type")
    .option("--time-header <name>", "the header with the time")
    .option("--tenant-header <name>", "the header with the tenant")
    .option("--decoder <file>", "a module that decodes each body first, for example from Avro")
    .hook("preAction", loadDecoder);

async function loadDecoder(command: Command): Promise<void> {
  const file = command.getOptionValue("decoder") as string | undefined;
  if (file === undefined) return;
  const { default: decode } = await importModule(file);
  if (typeof decode !== "function")
    throw new UsageError(`The default export of ${file} must be a function that decodes a body.`);
  command.setOptionValue("decode", decode);
}

/** Whether `--producer` must be given. */
export const lacksProducer = (name: IdentityName, { producer, routeFormat }: IdentityOptions): boolean =>
  (routeFormat ?? producer) === undefined && needsProducer(name);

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
  const { identity, idPath, idHeader, idRule, routeFormat } = options;
  if (routeFormat !== undefined) return { name: routeFormat.name as IdentityName, format: routeFormat };
  if (identity === "json" && idPath === undefined)
    throw new UsageError("--identity json needs --id-path, such as --id-path /id.");
  if (identity === "header" && idHeader === undefined)
    throw new UsageError("--identity header needs --id-header.");
  if (idRule !== undefined && idHeader === undefined && identity !== "debezium-outbox")
    throw new UsageError("--id-rule needs --id-header.");
  if (identity === undefined && idHeader !== undefined && idPath !== undefined)
    throw new UsageError("Give either --id-header or --id-path.");
  const name = identity ?? (idHeader !== undefined ? "header" : idPath !== undefined ? "json" : undefined);
  const { decode } = options;
  if (decode === undefined) return name && { name, format: makeFormat(name, options) };
  if (name === undefined) throw new UsageError("--decoder needs --identity, --id-path or --id-header.");
  return { name, format: decoded(decode, makeFormat(name, options)) };
}

type Flag = Exclude<keyof IdentityOptions, "identity" | "decode" | "usualProducer" | "route" | "routeFormat">;

const allFormats: readonly IdentityName[] = [...formatNames, ...documentFormatNames];

/** The formats that use each option. */
const usedBy: Readonly<Record<Flag, readonly IdentityName[]>> = {
  producer: [...formatNames.filter(needsProducer), ...(Object.keys(schemes).sort() as SchemeName[])],
  idPath: ["json", "sqs"],
  idHeader: ["header", "debezium-outbox"],
  idRule: ["header", "debezium-outbox", "nats"],
  keyPath: allFormats,
  typePath: allFormats,
  timePath: allFormats,
  tenantPath: allFormats,
  keyHeader: allFormats,
  typeHeader: allFormats,
  timeHeader: allFormats,
  tenantHeader: allFormats,
};

const givenFlags = (options: IdentityOptions): readonly Flag[] =>
  (Object.keys(usedBy) as Flag[]).filter((flag) => options[flag] !== undefined);

const flagName = (flag: Flag): string => `--${flag.replace(/[A-Z]/, "-$&").toLowerCase()}`;

/** A warning for each option that was given, and that the format does not need. */
export const ignoredFlags = (name: IdentityName, options: IdentityOptions): readonly string[] =>
  givenFlags(options)
    .filter((flag) => !usedBy[flag].includes(name))
    .map((flag) => `warning: ${flagName(flag)} is ignored, because the format ${name} finds this by itself.`);

/**
 * The format of a name with the options that were given; a producer that it lacks is "?". Throws a usage error for an option that
 * asks for something that the format would not do.
 */
export function makeFormat(name: IdentityName, options: IdentityOptions): Format {
  const used = givenFlags(options).filter((flag) => usedBy[flag].includes(name));
  const values = used.map((flag) => [flag, flag.endsWith("Path") ? asPointer(options[flag]) : options[flag]]);
  const standIn = options.usualProducer ?? (lacksProducer(name, options) ? "?" : undefined);
  if (options.producer === undefined && needsProducer(name)) values.push(["producer", standIn]);
  if (name === "sqs" && options.idPath === undefined) values.push(["idFrom", "broker"]);
  const { tenantPath: path, tenantHeader: header, ...rest } = Object.fromEntries(values) as IdentityOptions;
  if (path !== undefined && header !== undefined)
    throw new UsageError("Give either --tenant-path or --tenant-header.");
  const own = {
    ...rest,
    tenantFrom: (path ?? header) === undefined ? undefined : { path, header },
  } as FormatOptions[FormatName];
  const format = isDocumentFormat(name) ? documentFormats[name](own) : formatByName(name, own);
  const wrong = givenFlags(options).find(
    (flag) => !used.includes(flag) && !isHarmless(flag, options[flag]!, format),
  );
  if (wrong === undefined) return format;
  throw new UsageError(
    `The format ${name} does not use ${flagName(wrong)}. Leave it out, or choose --identity ${usedBy[wrong].join(" or ")}.`,
  );
}

/** Whether an option that a format ignores would not change which messages are the same. */
function isHarmless(flag: Flag, value: string, { name, identityHeaders = [] }: Format): boolean {
  if (flag === "idPath")
    return asPointer(value) === "/id" && ["cloudevents", "eventbridge", "stripe"].includes(name);
  if (flag === "idHeader")
    return identityHeaders.some((header) => header.toLowerCase() === value.toLowerCase());
  return flag === "producer" || (flag === "idRule" && value === "text");
}

/** `order.id` and `/order/id` are the same path on the command line; formats take JSON pointers. */
export const asPointer = (path: string | undefined): string | undefined =>
  path === undefined || path === "" || path.startsWith("/")
    ? path
    : path
        .split(".")
        .map((name) => `/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`)
        .join("");
