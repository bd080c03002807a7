import { showValue } from "../util/show-value.ts";
import { likelyCauses } from "../message/refusal-reason.ts";
import { refusalsOf, type RouteTraffic } from "../store/queue/route-traffic.ts";
import { ifAny, type Check, type Part } from "./check.ts";

/** `the route github of "builds"`. */
export const routeName = ({ consumer, route }: Pick<RouteTraffic, "consumer" | "route">): string =>
  `the route ${route} of ${showValue(consumer)}`;

/** The likely cause if a route refuses all its requests. A later release may have written a reason that this one does not know. */
export const likelyCauseOf = ({ refusing }: RouteTraffic): string =>
  likelyCauses[refusing!] ?? "see the log of the service";

/** What never reaches a handler. */
export const routeChecks = {
  /** A route refuses all its requests, for example because its secret has changed. See docs/operations/traffic.md. */
  "route-refusing": ({ traffic }: { readonly traffic: readonly RouteTraffic[] }) => {
    const routes = traffic.filter(({ refusing }) => refusing !== undefined);
    const parts = routes.map((row): Part => ({
      name: routeName(row),
      details: `${refusalsOf(row)} in 24 hours, mostly ${row.refusing}`,
    }));
    const causes = new Set(routes.map(likelyCauseOf));
    return ifAny(parts, (list) => ({
      problem: `Every request is refused by ${list}. Likely cause: ${[...causes].join("; or ")}.`,
      why: "Nothing of a refused request is stored. Some senders never repeat it, and others give up or switch the endpoint off.",
      fix: "Remove the cause, and let the sender deliver the refused events again. If the sender's own log shows no failures, the requests are a stranger's. This shows all reasons:",
      commands: ["inbox status"],
    }));
  },

  /** A pause or an outage made a route turn requests away, and it has accepted nothing since. */
  "requests-turned-away": ({ traffic }: { readonly traffic: readonly RouteTraffic[] }) => {
    const routes = traffic.filter(({ turnedAway }) => turnedAway !== undefined);
    const parts = routes.map((row): Part => ({
      name: routeName(row),
      details: `${row.refused[row.turnedAway!]} in 24 hours, ${row.turnedAway}`,
    }));
    return ifAny(parts, (list) => ({
      problem: `Valid requests were turned away by ${list}, which has taken nothing since.`,
      why: "They were answered with an error and not stored, so their sender must repeat them. It may have given up.",
      fix: "When the pause or the outage is over, let the sender deliver them again. This shows the counts:",
      commands: ["inbox status"],
    }));
  },
} satisfies Record<string, Check>;
