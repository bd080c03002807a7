import { resolve } from "node:path";
import { hiddenOf } from "../../consumer/hidden-of.ts";
import { withoutConsumer, type Hidden } from "../../message/hidden.ts";
import { refuseStrayLists } from "../../operate/redact.ts";
import { type PayloadKeys, arePayloadKeys } from "../../store/sealer.ts";
import { importModule } from "./import-module.ts";
import type { Io } from "../io.ts";
import { UsageError } from "../exit-codes.ts";

/** The keys and the hidden parts of a command's consumer. Without one, the keys that the module of `--config` exports. */
export interface Config extends Hidden {
  /** As given to `postgres(pool, { payloadKeys })`. */
  readonly payloadKeys?: PayloadKeys | undefined;
}

/**
 * Loads settings from a module, so that keys can come from anywhere and are never on a command line. Throws a usage error for
 * settings that are not valid. Errors of the module itself are passed on.
 */
export async function loadConfig(io: Io, path: string | undefined): Promise<Config> {
  const file = path ?? io.env["INBOX_CONFIG"];
  const { declared } = io;
  const isOwn = !file || (declared !== undefined && resolve(file) === resolve(declared.path));
  const config = isOwn ? {} : configIn(file, await importModule(file));
  if (declared === undefined) return { ...config, ...withoutConsumer };
  const { payloadKeys } = declared.definition;
  if ((config.payloadKeys ?? payloadKeys) !== payloadKeys)
    throw new UsageError(`${file} contradicts ${declared.path}, which states the keys.`);
  return { payloadKeys, ...hiddenOf(declared.definition) };
}

function configIn(file: string, module: Readonly<Record<string, unknown>>): Config {
  refuseStrayLists(`the exports of ${file}`, module);
  if (!("payloadKeys" in module)) throw new UsageError(`${file} does not export payloadKeys.`);
  const { payloadKeys } = module;
  if (payloadKeys !== undefined && !arePayloadKeys(payloadKeys)) {
    throw new UsageError(`${file}: "payloadKeys" must have two functions, current() and byId(id).`);
  }
  return { payloadKeys };
}
