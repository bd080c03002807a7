import * as ofDocuments from "../brokers/files/documents.ts";
import * as current from "../brokers/files/ndjson.ts";
import type { Format } from "../message/formats/format.ts";
import { json } from "../message/formats/json.ts";
import { refuseOption } from "../message/refuse-option.ts";
import { withFormat, type FormatChoice, type WithNames } from "./named-formats.ts";
import { adapt, callback, whole, type OptionsOf } from "./old-options.ts";

/** @deprecated Use `formats.json`, whose paths are JSON pointers. */
export interface PlainLines {
  readonly idPath: string;
  readonly producer: string;
  readonly keyPath?: string | undefined;
  readonly typePath?: string | undefined;
}

/** @deprecated Use `formats.FormatChoice`. */
export type LineIdentity = FormatChoice | PlainLines;

const rules = {
  /** @deprecated */
  maxBatch: whole(1, 1_000_000),
  /** @deprecated */
  maxUnsettled: whole(1, Number.MAX_SAFE_INTEGER),
  /** @deprecated */
  maxUnsettledBytes: whole(1, Number.MAX_SAFE_INTEGER),
  /** @deprecated */
  now: callback(),
};

/** The options of `ndjson`. */
export interface NdjsonOptions
  extends WithNames<current.NdjsonOptions, PlainLines>, OptionsOf<typeof rules> {}

/** The options of `documents`. */
export type DocumentsOptions = WithNames<ofDocuments.DocumentsOptions>;

/** Translates the old options of a file of lines. Throws `invalid-option`. */
export function ndjsonOptions(options: NdjsonOptions): current.NdjsonOptions {
  const identity = isPlain(options.identity) ? plainFormat(options.identity) : options.identity;
  return withFormat<current.NdjsonOptions>(adapt({ ...options, identity }, rules));
}

/** Reads messages from a file or a stream of JSON lines. Throws `invalid-option`. */
export const ndjson = (options: NdjsonOptions): current.NdjsonSource =>
  current.ndjson(ndjsonOptions(options));

/** Reads messages from a document, or from a directory of documents. Throws `invalid-option`. */
export const documents = (options: DocumentsOptions): ofDocuments.DocumentsSource =>
  ofDocuments.documents(withFormat<ofDocuments.DocumentsOptions>(options));

const isPlain = (identity: LineIdentity): identity is PlainLines =>
  "idPath" in Object(identity) && !("read" in Object(identity));

const plainFormat = ({ idPath, producer, keyPath, typePath }: PlainLines): Format =>
  json({
    producer,
    idPath: pointerOf(idPath),
    keyPath: keyPath && pointerOf(keyPath),
    typePath: typePath && pointerOf(typePath),
  });

function pointerOf(path: string): string {
  if (typeof path === "string" && path.startsWith("/")) return path;
  if (typeof path !== "string" || path.split(".").includes(""))
    refuseOption("A path must look like /order/id or order.id", path);
  return `/${path.replaceAll("~", "~0").replaceAll("/", "~1").replaceAll(".", "/")}`;
}
