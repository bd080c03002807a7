import { readFileSync } from "node:fs";

/** The bytes of a file of test/support/samples. */
export const sampleBytes = (name: string): Buffer =>
  readFileSync(new URL(`../support/samples/${name}`, import.meta.url));

/** A JSON file of test/support/samples. */
export const sampleJson = <Shape>(name: string): Shape => JSON.parse(sampleBytes(name).toString()) as Shape;
