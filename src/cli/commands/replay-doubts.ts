import type { OpenConsumer } from "../../consumer/open-consumer.ts";
import { senderIn } from "../../message/senders/sender.ts";
import type { ReplayPlan } from "../../operate/replay/plan-replay.ts";
import type { ReplayCounts } from "../../operate/replay/replay-counts.ts";
import { ifAllowed } from "../../operate/show-history.ts";
import { homeStore } from "../../store/many-schemas/schema-stores.ts";
import {
  countErased,
  countUnreplayed,
  type MeantMessages,
  type ReplayedRoute,
} from "../../store/replay/count-unreplayed.ts";
import type { Store } from "../../store/store.ts";
import type { ReplayFlags } from "../flags/replay-options.ts";
import { counted } from "../output/table.ts";

/** A replay that has come to the end of its source. */
export interface EndedReplay {
  readonly store: Store;
  readonly plan: ReplayPlan;
  /** When the plan began. What the original applies later is not meant. */
  readonly plannedAt: Date;
  readonly counts: ReplayCounts;
  readonly parts: OpenConsumer;
  readonly route: string;
}

/** Says how many of the original's messages a replay has skipped, or has not found in its source. */
export async function replayDoubts(ended: EndedReplay, flags: ReplayFlags): Promise<readonly string[]> {
  const { plan, counts } = ended;
  const isCorrection = plan.policy === "compensate";
  const { unknown, stored, "other-payload": changed } = counts.skipped;
  const lacking = await countLacking(ended, flags);
  // A rebuild or a projection only skips what someone has discarded.
  const count = isCorrection ? unknown + stored + changed + lacking : lacking;
  if (count === 0) return [];
  const text = `${counted(count, "message was", "messages were")} not ${isCorrection ? "corrected" : "replayed"}.`;
  if (lacking === 0) return [text];
  const routes = !flags.history && routeOf(ended).hasOthers ? ", unless they belong to another route" : "";
  return [`${text} Run the same replay on a source that has those that this one lacks${routes}.`];
}

async function countLacking(ended: EndedReplay, flags: ReplayFlags): Promise<number> {
  const { store, plan, plannedAt, counts } = ended;
  const { appliedBy: versions, from, until = plannedAt } = flags;
  const meant: MeantMessages = { ...plan, versions, from, until, route: routeOf(ended) };
  // The history refuses its own gaps. A rebuild must leave an erased customer out, but a correction leaves their rows wrong.
  if (flags.history) return plan.policy === "compensate" ? countErased(store, meant) : 0;
  // --stored asks for messages that were not applied.
  const unread = flags.stored === undefined ? (plan.original?.withoutBody ?? 0) : 0;
  if (unread <= 0) return 0;
  // An earlier run may have taken them from another file.
  const unreplayed = (await ifAllowed(countUnreplayed(store, meant))) ?? Infinity;
  return Math.max(0, Math.min(unread, unreplayed - counts.skipped["other-payload"]));
}

function routeOf({ parts: { definition, routes, store }, route: name }: EndedReplay): ReplayedRoute {
  const producerOf = (route: string): string[] =>
    [routes.get(route)!.format?.producer].filter((one) => typeof one === "string");
  const others = [...routes.keys()].filter((route) => route !== name);
  const [own] = producerOf(name);
  return {
    sources: homeStore(store).routes!.flatMap(({ route, source }) => (route === name ? source : [])),
    hasOthers: others.length > 0,
    aliases: routes.get(name)!.format?.producerAliases,
    namesSender: (own ?? senderIn(definition.routes[name]!.webhook)) !== undefined,
    // The consumer's effects for its own routes have its name.
    otherProducers: [definition.name, ...others.flatMap(producerOf)].filter((one) => one !== own),
  };
}
