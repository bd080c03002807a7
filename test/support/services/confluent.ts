import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { requireOrSkip } from "../require-or-skip.ts";

/** Confluent's Kafka client. It is not a development dependency, because many machines have to compile it. */
export const confluentPackage = "@confluentinc/kafka-javascript";

/** By the package's name, because the benchmarks bundle this file into another directory. */
const root = dirname(createRequire(import.meta.url).resolve("transactional-inbox/package.json"));

/** Where scripts/install-brokers.sh installs the client. */
export const confluentDirectory = join(root, ".cache/confluent");

/** Finds the client's modules, wherever the test runs. */
export const confluentRequire = createRequire(join(confluentDirectory, "package.json"));

/**
 * How a test process ends once this client was loaded, if all went well. The client would hold it up until a broker has answered its
 * last commit, and a broker that a test has killed never does.
 */
export const endSignal = "SIGUSR2";
let endsBySignal = false;

/** Loads the client. Throws if it is not installed. */
export const loadConfluent = (): unknown => confluentRequire(confluentPackage);

/**
 * Returns the client, or skips the test and returns `undefined`. With CI=true a missing client fails the test, but not
 * one that was compiled for another Node.
 */
export function confluentFor(t: TestContext): unknown {
  try {
    const client = loadConfluent();
    if (!endsBySignal) process.once("exit", (code) => code === 0 && process.kill(process.pid, endSignal));
    endsBySignal = true;
    return client;
  } catch (error) {
    const otherNode = /NODE_MODULE_VERSION/.test(String(error));
    const reason = `${confluentPackage} cannot be loaded, see scripts/install-brokers.sh: ${String(error)}`;
    if (otherNode) t.skip(reason);
    else requireOrSkip(t, false, reason);
    return undefined;
  }
}
