// kafkajs restarts after most errors, but not after these, although they pass too: while a broker starts, for example.
const passing = new Set(["KafkaJSGroupCoordinatorNotFound", "KafkaJSTimeout", "KafkaJSLockTimeout"]);

/** Whether kafkajs gives up after this error although a later try can succeed. */
export function isPassing(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return passing.has(error.name) || isPassing(error.cause);
}

/** Whether a retry cannot help. kafkajs wraps errors after its own retries, so look at the cause. */
export function isFinal(error: unknown): boolean {
  if (isPassing(error)) return false;
  const { cause, retriable } = error as { readonly cause?: unknown; readonly retriable?: unknown };
  return typeof cause === "object" && cause !== null ? isFinal(cause) : retriable === false;
}

/** Whether the coordinator still loads its groups. After a broker's start, that can outlast many restarts. */
export function isLoading(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ("type" in error && error.type === "GROUP_LOAD_IN_PROGRESS") || isLoading(error.cause);
}
