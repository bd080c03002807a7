// kafkajs restarts after most errors, but not after these, although they pass too: while a broker starts, for example.
const passing = new Set(["KafkaJSGroupCoordinatorNotFound", "KafkaJSTimeout", "KafkaJSLockTimeout"]);
// After a lost connection, kafkajs can send a request before it has connected again. That error has no name of its own.
const notConnected = "Broker not connected";

/** Whether kafkajs gives up after this error although a later try can succeed. */
export function isPassing(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return passing.has(error.name) || error.message === notConnected || isPassing(error.cause);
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
