import { isNativeError } from "node:util/types";

/** Whether a value is an error, also one from another realm. */
export const isError = (value: unknown): boolean => value instanceof Error || isNativeError(value);
