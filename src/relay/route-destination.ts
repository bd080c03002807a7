import { ignore, InboxError } from "../errors.ts";
import { keyOfRoute } from "../message/keyless.ts";
import { noRequest, requestHeader } from "../message/stored-webhook.ts";
import { dueTimes } from "../store/effects/due-times.ts";
import { detourName } from "../store/many-schemas/detour-name.ts";
import { outboxProducer } from "../store/queue/earlier-messages.ts";
import { hint } from "../store/queue/hints.ts";
import { waits } from "../store/queue/waits.ts";
import type { Store } from "../store/store.ts";
import { again } from "./answer.ts";
import { repeatableAnyTime } from "./destination-rules.ts";
import type { DeliveryContext, Destination } from "./destination.ts";
import type { Effect } from "./effect.ts";
import { inboxDestination, type EffectContent } from "./inbox-destination.ts";

/** A route of the consumer that a relay belongs to. */
export interface OwnRoute {
  readonly consumer: string;
  /** The name under which its messages are stored. */
  readonly storesAs: string;
  readonly takesWebhooks: boolean;
  /** Whether its messages without a key need no stand-in. */
  readonly isParallel: boolean;
}

/** Names the stores in a destination's context: that of the effects, and that of the home schema. A destination may come from another copy of this package. */
export const ownStores: unique symbol = Symbol.for("transactional-inbox.own-stores") as never;

/** The context that a relay gives to a destination. */
export interface ContextWithStores extends DeliveryContext {
  /** A function, because a destination may log its context, and a pool has the database's password. */
  readonly [ownStores]: () => { readonly store: Store; readonly home: Store };
}

/** Gives an effect the producer, the key and the headers that its message has on a route of its own consumer. */
export const forOwnRoute = <Content extends EffectContent>(route: OwnRoute, effect: Content): Content => ({
  ...effect,
  producer: outboxProducer(effect.destination, effect.producer),
  key: effect.key ?? (route.isParallel ? undefined : keyOfRoute(route.storesAs, effect.tenant)),
  headers: route.takesWebhooks ? { ...effect.headers, [requestHeader]: noRequest } : effect.headers,
});

/** A route of the relay's own consumer as a destination. Each effect becomes a message in the schema that has the effect. */
export function routeDestination(route: OwnRoute): Destination {
  const { consumer, storesAs } = route;
  return {
    ...repeatableAnyTime({}),
    async deliverBatch(effects, context) {
      const { store, home } = (context as ContextWithStores)[ownStores]();
      // Those messages get later positions when they arrive in the schema, so the new ones would not wait for them.
      if (store.schema !== home.schema && (await waits(home, detourName(consumer, store.schema))))
        return effects.map(() => again(inDetour, { fault: "destination", ambiguous: false }));
      const inOrder = effects.length > 1 ? await asTheyFellDue(store, effects) : effects;
      const messages = inOrder.map((effect) => forOwnRoute(route, effect));
      const answers = await inboxDestination({ store, consumer, route: storesAs }).deliverBatch!(
        messages,
        context,
      );
      await hint(store, consumer).catch(ignore);
      return effects.map((effect) => answers[inOrder.indexOf(effect)]);
    },
  };
}

/**
 * Sorts effects, which come in the order of their requests, as the route would have got them without a backlog. One with a delay belongs
 * where that delay ends. The others keep their order, whatever their `time`, which the caller can set.
 */
async function asTheyFellDue(store: Store, effects: readonly Effect[]): Promise<readonly Effect[]> {
  const times = await dueTimes(
    store,
    effects.map(({ digest }) => digest),
  );
  let latest = 0;
  const moments = new Map(
    effects.map((effect) => {
      const { storedAt = 0, dueAt } = times.get(effect.digest) ?? {};
      latest = Math.max(latest, storedAt);
      return [effect, dueAt ?? latest];
    }),
  );
  return effects.toSorted((a, b) => moments.get(a)! - moments.get(b)!);
}

const inDetour = new InboxError(
  "store-unavailable",
  "Messages that were kept while this schema was unavailable go first.",
);
