import { ignore } from "../../errors.ts";
import { answerWithin } from "../../util/within.ts";
import type { NatsClosable } from "./jetstream.ts";

/** A connection that opens at its first use, and again after it has failed to open or was closed. */
export function ownConnection(
  connect: () => Promise<NatsClosable>,
  timeoutMs: number,
): { open(): Promise<NatsClosable>; close(): Promise<void> } {
  let current: NatsClosable | undefined;
  let opening: Promise<NatsClosable> | undefined;
  return {
    async open() {
      if (current?.isClosed() === false) return current;
      return (opening ??= answerWithin(Promise.resolve(connect()), timeoutMs, "connecting", (late) =>
        late.close(),
      )
        .then((opened) => (current = opened))
        .finally(() => (opening = undefined)));
    },
    async close() {
      // A server that does not answer must not hold up the end of a scheduled call.
      opening?.then((late) => late.close()).catch(ignore);
      await current?.close();
    },
  };
}
