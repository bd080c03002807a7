/** Whether a value is an error, also one from another realm, or one that only inherits from `Error`. */
export const isError = (value: unknown): boolean => value instanceof Error || Error.isError(value);
