import { hash } from "node:crypto";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bundle } from "../../scripts/bundle.ts";
import "./library.ts";

// As JavaScript: the command would transpile their TypeScript again for every run, which takes longer than the run.
const directory = join(import.meta.dirname, "handlers");
const handlers = new Map(
  await Promise.all(
    readdirSync(directory).map(async (file) => [file, await bundle(join(directory, file))] as const),
  ),
);

/** The path of a module in `handlers/`. */
export const handlerPath = (name: string): string => handlers.get(`${name}.ts`)!;

/** The first lines of a module that declares a consumer: `pool`, and what tests need of the package. */
export const moduleHead = `import pg from "${import.meta.resolve("pg")}";
const { defineConsumer, formats, as4, edifact, x12, byType, sql, sent, again, refused, PermanentError } = globalThis.inboxLibrary;
const pool = (url) => new pg.Pool({ connectionString: url });
`;

export interface Declared {
  /** Default `inbox`. */
  readonly schema?: string;
  /** The code of the route's format. Default: plain lines of `shop`, with `id`, and `account` as the key. */
  readonly format?: string;
  /** The code of more options of the consumer, such as `name: "books"`. */
  readonly options?: string;
}

/**
 * Writes a module that declares a consumer, for `runInbox` or `runHere`, and returns its path. Its one route, `payments`, has the handler
 * of a module in `handlers/`.
 */
export function consumerModule(cwd: string, handler: string, declared: Declared = {}): string {
  const { schema = "inbox", options = "" } = declared;
  const { format = 'formats.json({ producer: "shop", idPath: "/id", keyPath: "/account" })' } = declared;
  const code = `${moduleHead}
import * as own from ${JSON.stringify(handlerPath(handler))};
export const { prepare } = own;
export default defineConsumer({
  ...own.options,
  schema: "${schema}",
  pool,
  routes: { payments: { format: ${format}, handler: own.default } },
  ${options}
});`;
  const path = join(cwd, `${handler}-${hash("sha256", code).slice(0, 8)}.mjs`);
  writeFileSync(path, code);
  return path;
}
