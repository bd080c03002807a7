import type { Unserved } from "../store/effects/producers.ts";
import { showValue } from "../util/show-value.ts";
import { ifAny, type Problem } from "./check.ts";

/** Effects wait for a destination whose name only the relays of other producers have. */
export const unservedProblem = (rows: readonly Unserved[]): Problem | undefined =>
  ifAny(
    rows.flatMap(({ destination, producer, isShared }) =>
      isShared ? `the producer ${showValue(producer)} for ${showValue(destination)}` : [],
    ),
    (list) => ({
      problem: `No relay sends the effects of ${list}.`,
      why: "These effects wait. A relay sends only its own producer's effects, because a destination's name may mean another receiver to another consumer.",
      fix:
        "Run that producer's relay: start its consumer, or use inbox relay with its module. If a schedule calls its runDue, pass everyMs. " +
        "Never change a producer for this, because receivers would take repeated effects for new ones.",
    }),
  );
