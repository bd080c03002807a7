import {
  endOfSample,
  handledIds,
  keptDigests,
  keptProducers,
  reportedRoutes,
} from "../../../src/store/history/coverage.ts";
import { transaction } from "../../../src/store/connection.ts";
import { amendDecision, findDecision, insertDecision } from "../../../src/store/quarantine/decision.ts";
import { remembering } from "./history-operations.ts";
import type { Operations } from "./message-operations.ts";

export const replayedHistoryOperations: Operations = {
  "find out whether a history is complete": async (place) => {
    const { store } = place;
    const consumer = remembering(place, "covered");
    await consumer.route("orders").process({ producer: "shop", id: "a", payload: "1" });
    await consumer.close();
    const kept: number[] = [];
    for await (const ids of handledIds(store, "covered", {
      from: undefined,
      until: new Date("2999-01-01"),
      withIgnored: true,
    }))
      kept.push(
        (
          await keptDigests(
            store,
            ids.map(({ digest }) => digest.replaceAll("-", "")),
          )
        ).size,
      );
    const routes = (await reportedRoutes(store, "covered")).map(({ route, lackedTo }) => [route, lackedTo]);
    const producers = await keptProducers(store, "covered", { sources: ["orders"], newest: 10 });
    return [kept, routes, producers, (await endOfSample(store, 0)) !== undefined];
  },
  "count what was applied from the history": async ({ store }) => {
    const id = await transaction(store, (tx) =>
      insertDecision(tx, { by: "ann", why: "asked" }, { kind: "apply", subject: {} }),
    );
    await amendDecision(store, id, { appliedFromHistory: 1 });
    return (await findDecision(store, id)).subject;
  },
};
