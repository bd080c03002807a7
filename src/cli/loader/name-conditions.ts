import { shellWord } from "../../util/show-value.ts";
import { isError } from "../../util/is-error.ts";
import { tsconfigOf } from "./tsconfig.ts";

/** What the package `server-only` throws without its condition. */
const onlyOnServer = "cannot be imported from a Client Component";
const notResolved = /^(?:(?:ERR_)?MODULE_NOT_FOUND|ERR_PACKAGE_(?:PATH_NOT_EXPORTED|IMPORT_NOT_DEFINED))$/;

/** Adds to the error of a module how to give the conditions that the project's own tools set. Returns any other error as it is. */
export function withConditionsNamed(file: string, error: unknown): unknown {
  if (!isError(error)) return error;
  const { message, code } = error as NodeJS.ErrnoException;
  const needsServer = String(message).includes(onlyOnServer);
  if (!needsServer && !notResolved.test(String(code))) return error;
  const custom = tsconfigOf(file)?.config.compilerOptions?.customConditions ?? [];
  const wanted = needsServer ? ["react-server", ...custom] : custom;
  const given = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ").split(/[\s="]+/);
  if (wanted.every((name) => given.includes(name))) return error;
  const flags = shellWord([...new Set(wanted)].map((name) => `--conditions=${name}`).join(" "));
  const why = needsServer
    ? 'It imports "server-only", directly or through another file.'
    : "Its tsconfig.json has customConditions, which Node.js does not read.";
  const advice = `${needsServer ? "Run" : "If an import needs one, run"} the command with NODE_OPTIONS=${flags}`;
  return new Error(`${file} cannot be loaded. ${why} ${advice}`, { cause: error });
}
