import * as ofDocuments from "../brokers/files/documents.ts";
import * as current from "../brokers/files/ndjson.ts";
import { malformed, readAs, type Format } from "../message/formats/format.ts";
import { readJson } from "../message/json-document.ts";
import { parsePointer } from "../message/json-pointer.ts";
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

/** Unlike `formats.json`, it takes any number as it is written, and paths with dots. */
function plainFormat({ idPath, producer, keyPath, typePath }: PlainLines): Format {
  const idTokens = tokensOf(idPath);
  const paths = [idPath, keyPath, typePath].map((path) => (path === undefined ? undefined : tokensOf(path)));
  const why = {
    identity: `the field ${idPath}`,
    payload: "the whole line",
    key: keyPath ?? "none",
    time: "none",
  };
  return {
    name: "json",
    idTokens,
    read(delivery) {
      const document = readJson(delivery.body);
      if (typeof document === "string")
        return malformed(delivery, `The line cannot be read: ${document}.`, { producer });
      if (paths.some((path) => path && document.ambiguous(path)))
        return malformed(delivery, "The line has a key twice.", { producer });
      const [id, key, type] = paths.map((path): unknown => {
        const raw = (path && document.raw(path)) ?? "null";
        return /^[-\d]/.test(raw) ? raw : (JSON.parse(raw) ?? undefined);
      });
      return readAs(delivery, why, { producer, id, key, type, payload: delivery.body });
    },
  };
}

function tokensOf(path: string): readonly string[] {
  if (typeof path === "string" && path.startsWith("/")) return parsePointer(path, "identity");
  if (typeof path === "string" && !path.split(".").includes("")) return path.split(".");
  return refuseOption("A path must look like /order/id or order.id", path);
}
