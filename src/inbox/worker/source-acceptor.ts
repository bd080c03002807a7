import { createAcceptLanes } from "./accept.ts";
import { keepMessages } from "../failure/keep-messages.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Lanes } from "./lanes.ts";
import { createStash } from "../failure/stash.ts";

/** Stores the messages of a source, in order by key. */
export interface SourceAcceptor {
  submit(item: Item): void;
  /** After a stop: waits until begun messages are stored, and gives back the others. */
  finish(giveBack: (items: readonly Item[]) => void): Promise<void>;
}

export function createSourceAcceptor(
  context: LaneContext,
  stopping: AbortSignal,
  onStored: () => void,
): SourceAcceptor {
  const stash = createStash((key, take) => lanes.again(key, take), stopping);
  const failures = keepMessages({ stopping, stash, soon: () => undefined });
  const lanes: Lanes = createAcceptLanes({ ...context, failures }, onStored);
  return {
    submit: (item) => lanes.submit(item),
    async finish(giveBack) {
      const unstarted = lanes.takeUnstarted();
      await lanes.idle();
      giveBack([...stash.takeAll(), ...unstarted]);
    },
  };
}
