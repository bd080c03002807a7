import { tuning } from "../../src/util/tuning.ts";

/** Returns options that also replace some constants, such as a timeout that a test cannot wait for. */
export const withTuning = <const Options extends object>(options: Options, values: object = {}): Options => ({
  ...options,
  [tuning]: values,
});
