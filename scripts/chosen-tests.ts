import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { listNames, listOf } from "./test-lists.ts";

/** `npm test` leaves these out: they need a broker or another program, kill processes, or take long. */
export const isSlow = (path: string): boolean =>
  path.startsWith("test/system/") || path.endsWith(".slow.test.ts");

/** What the arguments of `npm test` choose. */
export interface ChosenTests {
  readonly files: readonly string[];
  /** Whether slow files may be among them. */
  readonly everything: boolean;
}

export function chosenFiles(argv: readonly string[]): ChosenTests {
  const { values, positionals: words } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      all: { type: "boolean", default: false },
      slow: { type: "boolean", default: false },
      list: { type: "string" },
      shard: { type: "string", default: "1/1" },
      except: { type: "string", multiple: true, default: [] },
    },
  });
  const { list } = values;
  if (list !== undefined && !listNames.some((name) => name === list))
    throw new Error(`--list must be one of ${listNames.join(", ")}, not "${list}".`);
  const everything = values.all || values.slow || list !== undefined || words.length > 0;
  const named = words.filter((word) => word.endsWith(".test.ts") && existsSync(word));
  const files = [...new Set([...testFiles(), ...named])]
    .filter((path) => (isSlow(path) ? everything : !values.slow))
    .filter((path) => list === undefined || (isSlow(path) && listOf(path) === list))
    .filter((path) => words.length === 0 || words.some((word) => path.includes(word)))
    .filter((path) => !values.except.some((word) => path.includes(word)));
  return { files: shardOf(files, values.shard), everything };
}

/** Deals the files out in turn, because the files of a folder are slow together. */
function shardOf(files: readonly string[], shard: string): readonly string[] {
  const [, number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? [];
  if (number < 1 || number > count)
    throw new Error(`--shard must be like 2/3, for the second of three shards, not "${shard}".`);
  return files.filter((_, i) => i % count === number - 1);
}

export function testFiles(): readonly string[] {
  return readdirSync(resolve(import.meta.dirname, "../test"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => join("test", path).replaceAll("\\", "/"))
    .sort();
}
