import { showValue } from "../util/show-value.ts";
import type { LikelyRename } from "../store/doctor/likely-renames.ts";
import { ifAny, type Check } from "./check.ts";

const describe = ({ oldConsumer, oldProducer, consumer, producer }: LikelyRename): string =>
  oldConsumer === consumer
    ? `producer ${showValue(oldProducer)} to ${showValue(producer)} for ${showValue(consumer)}`
    : `consumer ${showValue(oldConsumer)} to ${showValue(consumer)}`;

/** What is wrong with the names of consumers and producers. */
export const nameChecks: Readonly<Record<"likely-rename", Check>> = {
  /** A consumer or producer seems renamed. See docs/operations/adopting.md. */
  "likely-rename": ({ renames }) =>
    ifAny([...new Set(renames.map(describe))].sort(), (list) => ({
      problem: `A consumer or producer seems to have been renamed: ${list}.`,
      why: "Messages stopped under the old name and began under the new one. Names are part of each id, so a copy of an earlier message is applied again.",
      fix: "Let the handler check both names, as docs/operations/adopting.md shows. If the two are unrelated, do nothing: this finding ends after three days.",
    })),
};
