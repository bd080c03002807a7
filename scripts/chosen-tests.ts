import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

/** `npm test` leaves these out: they need a broker or another program, kill processes, or take long. */
export const isSlow = (path: string): boolean =>
  path.startsWith("test/system/") || path.endsWith(".slow.test.ts");

/** What the arguments of `npm test` choose. */
export interface ChosenTests {
  readonly files: readonly string[];
  /** The parts of paths that were given. */
  readonly words: readonly string[];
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
      except: { type: "string", multiple: true, default: [] },
    },
  });
  const everything = values.all || values.slow || words.length > 0;
  const named = words.filter((word) => word.endsWith(".test.ts") && existsSync(word));
  const files = [...new Set([...testFiles(), ...named])]
    .filter((path) => (isSlow(path) ? everything : !values.slow))
    .filter((path) => words.length === 0 || words.some((word) => path.includes(word)))
    .filter((path) => !values.except.some((word) => path.includes(word)));
  return { files, words, everything };
}

export function testFiles(): readonly string[] {
  return readdirSync(resolve(import.meta.dirname, "../test"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => join("test", path).replaceAll("\\", "/"))
    .sort();
}
