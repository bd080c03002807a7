import { shellWord, showValue } from "../util/show-value.ts";
import type { Stray } from "../store/doctor/strays.ts";
import { detourIn } from "../store/many-schemas/detour-name.ts";
import type { Unrouted } from "../store/queue/unrouted.ts";
import { ifAny, type Part, type Problem } from "./check.ts";
import { formerNamesAdvice } from "./former-names-advice.ts";

type Named = Pick<Stray, "consumer" | "source">;

/** The problem of messages that no running handler takes, if there are any. */
export const unroutedProblem = (unrouted: readonly Unrouted[]): Problem | undefined =>
  ifAny(unrouted.map(unroutedPart), (list) => ({
    problem: `No running handler takes the waiting messages ${list}.`,
    why: "A message only goes to the handler of its own route. Later messages with the same key wait behind it.",
    fix: `If a route has that name, start the consumer, or run that route's replay. If no route has it: ${adviceFor(unrouted)}`,
    commands: commandsFor("inbox waiting", unrouted),
  }));

/** The problem of messages under a name that none of their consumer's routes has, if there are any. */
export function strayProblem(all: readonly Stray[]): Problem | undefined {
  const strays = all.filter(({ areRoutesKnown }) => areRoutesKnown);
  const waiting = strays.filter(({ isWaiting }) => isWaiting);
  const quarantined = strays.filter(({ isQuarantined }) => isQuarantined);
  return ifAny(strays.map(strayPart), (list) => ({
    problem: `No route takes the messages ${list}.`,
    why: "A stored message only goes to the route that has its name, also when you retry it. Later messages with the same key wait behind it.",
    fix: `${adviceFor(strays)} This shows the messages:`,
    commands: [
      ...commandsFor("inbox waiting", waiting),
      ...commandsFor("inbox quarantine list", quarantined),
    ],
  }));
}

/** Sentences to put before other advice, for consumers whose routes are not known. Empty if there are none. */
export function withoutRoutesAdvice(all: readonly Stray[]): string {
  // A detour has no routes of its own.
  const strays = all.filter((one) => !one.areRoutesKnown && detourIn(one.consumer) === undefined);
  return strays.length === 0
    ? ""
    : `No process has reported a route for these messages. If none of your routes has their name: ${adviceFor(strays)} `;
}

function adviceFor(all: readonly Named[]): string {
  const consumers = [...Map.groupBy(all, ({ consumer }) => consumer)];
  return consumers
    .slice(0, 5)
    .map(([consumer, own]) => {
      const advice = formerNamesAdvice(own.map(({ source }) => source));
      return consumers.length === 1 ? advice : `For ${showValue(consumer)}: ${advice}`;
    })
    .join(" ");
}

const commandsFor = (command: string, all: readonly Named[]): readonly string[] => [
  ...new Set(all.map(({ consumer }) => `${command} --consumer ${shellWord(consumer)}`)),
];

const nameOf = ({ consumer, source }: Named): string =>
  `${source === "" ? "without a source" : `from ${showValue(source, 256)}`} for ${showValue(consumer)}`;

const unroutedPart = (one: Unrouted): Part => ({
  name: nameOf(one),
  details: one.messages > 1_000 ? "over 1,000" : String(one.messages),
});

const strayPart = (one: Stray): Part => ({
  name: nameOf(one),
  details: [one.isWaiting && "waiting", one.isQuarantined && "in quarantine"].filter(Boolean).join(" and "),
});
