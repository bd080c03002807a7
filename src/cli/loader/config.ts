import { resolve } from "node:path";
import type { RedactionOptions } from "../../operate/redact.ts";
import type { PayloadKeys } from "../../store/sealer.ts";
import { importModule } from "./import-module.ts";
import type { Io } from "../io.ts";
import { UsageError } from "../exit-codes.ts";

/** What the module of `--config`, or of INBOX_CONFIG, may export. */
export interface Config extends RedactionOptions {
  /** As given to `postgres(pool, { payloadKeys })`. */
  readonly payloadKeys?: PayloadKeys | undefined;
}

const names = ["payloadKeys", "redact", "redactHeaders"];

/**
 * Loads settings from a module, so that keys can come from anywhere and are never on a command line. Throws a usage error for
 * settings that are not valid. Errors of the module itself are passed on.
 */
export async function loadConfig(io: Io, path: string | undefined): Promise<Config> {
  const file = path ?? io.env["INBOX_CONFIG"];
  const { declared } = io;
  const isOwn = !file || (declared !== undefined && resolve(file) === resolve(declared.path));
  const config = isOwn ? {} : configIn(file, await importModule(file));
  if (declared === undefined) return config;
  const { payloadKeys } = declared.definition;
  if ((config.payloadKeys ?? payloadKeys) !== payloadKeys)
    throw new UsageError(`${file} contradicts ${declared.path}, which states the keys.`);
  const { redact, redactHeaders } = declared.exports;
  return { ...configIn(declared.path, { redact, redactHeaders }), ...config, payloadKeys };
}

function configIn(file: string, module: Readonly<Record<string, unknown>>): Config {
  const given = Object.keys(module).filter((name) => names.includes(name));
  if (given.length === 0) throw new UsageError(`${file} exports none of ${names.join(", ")}.`);
  const { payloadKeys, redact, redactHeaders } = module;
  if (payloadKeys !== undefined && !isKeys(payloadKeys)) {
    throw new UsageError(`${file}: "payloadKeys" must have two functions, current() and byId(id).`);
  }
  for (const [name, list] of Object.entries({ redact, redactHeaders })) {
    if (list !== undefined && !(Array.isArray(list) && list.every((part) => typeof part === "string"))) {
      throw new UsageError(`${file}: "${name}" must be a list of texts.`);
    }
  }
  return Object.fromEntries(given.map((name) => [name, module[name]]));
}

const isKeys = (value: unknown): value is PayloadKeys =>
  typeof value === "object" &&
  value !== null &&
  ["current", "byId"].every((name) => typeof (value as Record<string, unknown>)[name] === "function");
