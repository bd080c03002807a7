import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import type { TestContext } from "node:test";
import { requireOrSkip } from "../require-or-skip.ts";

/** Where scripts/install-brokers.sh installs the client. It asks for Node 22, so it is not a development dependency. */
const directory = resolve(import.meta.dirname, "../../../.cache/platformatic");

/** Returns the path of `@platformatic/kafka`, or skips the test. */
export function platformaticPath(t: TestContext): string | undefined {
  const installed = existsSync(directory);
  requireOrSkip(t, installed, "@platformatic/kafka is not installed, see scripts/install-brokers.sh");
  if (!installed) return undefined;
  // The only thing that these tests need of Node 22.
  (Promise as { withResolvers?: () => object }).withResolvers ??= () => {
    const ends = {};
    return Object.assign(ends, {
      promise: new Promise((resolve, reject) => Object.assign(ends, { resolve, reject })),
    });
  };
  return createRequire(join(directory, "package.json")).resolve("@platformatic/kafka");
}
