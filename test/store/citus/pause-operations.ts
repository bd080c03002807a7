import { turnAwayText } from "../../../src/operate/pause-part.ts";
import { isDestinationPaused, recordPartPause } from "../../../src/store/queue/part-pauses.ts";
import { readPauses } from "../../../src/store/queue/pauses.ts";
import { reportRoutes } from "../../../src/store/queue/route-names.ts";
import { reportRouteOf } from "../../../src/store/sources/progress.ts";
import type { Operations } from "./message-operations.ts";

const ann = { by: "ann", why: "a test" };
const consumer = "halted";

export const pauseOperations: Operations = {
  "pause a route, and find what is stuck beside it": async ({ inboxWith, admin, store }) => {
    const routes = ["a", "b"].map((name) => ({ consumer, source: name, route: name }));
    await reportRoutes(store, consumer, routes);
    await reportRouteOf(store, { consumer, source: "kafka:a", workerId: "" }, "a");
    for (const source of ["a", "b"])
      await inboxWith({ consumer, route: source }).accept({
        producer: "shop",
        id: source,
        key: "k",
        payload: "1",
      });
    const part = { consumer, route: "a" };
    await admin.pause(part, ann);
    await turnAwayText(store, part);
    const stuck = (await admin.stuck({ afterMs: 0 })).filter((one) => one.consumer === consumer);
    const seen = await readPauses({ ...store, routes }, consumer);
    await admin.resume(part, ann);
    for (const route of ["a", "b"])
      await inboxWith({ consumer, route }).work(() => [], { untilDrained: true }).finished;
    return [stuck.map((one) => one.routes), seen];
  },
  "pause a destination": async ({ store }) => {
    const seen: boolean[] = [];
    for (const kind of ["pause", "resume"] as const) {
      await recordPartPause(store, { kind, part: { destination: "halted" } }, ann);
      seen.push(await isDestinationPaused(store, "halted"));
    }
    return seen;
  },
};
