import { causes, codeOf } from "../errors.ts";

/**
 * Why a source did not start. `silent`: the broker did not answer in time. `unreachable`: the host is unknown, or the connection was
 * refused or cut. `refused`: anything else, such as wrong credentials, a missing queue or unsafe settings.
 */
export type StartFailure = "silent" | "unreachable" | "refused";

const stated = new WeakMap<object, StartFailure>();

/** States the kind of an error whose causes do not show it. Returns the error. */
export function failedAs<Failure extends Error>(kind: StartFailure, error: Failure): Failure {
  stated.set(error, kind);
  return error;
}

const silentName = /Timeout|^AbortError$|^ETIMEDOUT$|_TIMEOUT$/;
const unreachableName = /^(ECONN(REFUSED|RESET)|ENOTFOUND|EAI_AGAIN|E(HOST|NET)UNREACH|EPIPE)$/;
// Anchored, because the rest of a text may name a queue, such as "timeouts".
const silentText =
  /^(The broker did not answer|connect ETIMEDOUT|(connection )?timeout$)|(timed out|does not answer)\.?$/i;
const unreachableText = /^(Socket closed abruptly|Closed connection|connection refused)/i;

/** Judges the name or the code of an error. */
export const failureNamed = (name: string): StartFailure =>
  silentName.test(name) ? "silent" : unreachableName.test(name) ? "unreachable" : "refused";

/** Judges an error by itself and its causes. */
export function failureOf(error: unknown): StartFailure {
  for (const link of causes(error)) {
    if (!(link instanceof Error)) continue;
    const named = [codeOf(link), link.name].map(failureNamed).find((kind) => kind !== "refused");
    const kind = stated.get(link) ?? named;
    if (kind !== undefined) return kind;
    if (silentText.test(link.message)) return "silent";
    if (unreachableText.test(link.message)) return "unreachable";
  }
  return "refused";
}
