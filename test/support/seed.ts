import { seededRandom } from "../../examples/demo/random.ts";

/** The seed of all generated test inputs. TEST_SEED chooses other inputs. */
export const testSeed: number = Number(process.env["TEST_SEED"] || 1);
if (!Number.isSafeInteger(testSeed))
  throw new Error(`TEST_SEED must be a whole number, not ${process.env["TEST_SEED"]}.`);

/** Returns a generator that starts at the seed, so its numbers do not depend on other tests. */
export const testRandom = (): ReturnType<typeof seededRandom> => seededRandom(testSeed);
