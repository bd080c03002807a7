import type { TestContext } from "node:test";
import { z } from "zod";
import {
  again,
  effectResult,
  refused,
  sent,
  type ConsumerDefinition,
  type DestinationAnswer,
  type EffectFate,
} from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { gone } from "../../src/relay/answer.ts";
import { runHere } from "../cli/in-process.ts";
import { billing } from "./later.ts";

export const Payout = z.looseObject({ id: z.string() });

const tomorrow = (ambiguous: boolean) => again(new Error("No answer."), { ambiguous, afterMs: 86_400_000 });

/** What the bank answers, by the type of an effect. */
const answers: Record<string, (effect: Effect) => DestinationAnswer> = {
  paid: (effect) => sent(effect.json()),
  refused: () => refused(new Error("No such account.")),
  gone: () => gone(new Error("No such endpoint.")),
  busy: () => tomorrow(false),
  unclear: () => tomorrow(true),
};

/** A consumer whose destination `bank` has the result route `settled`. */
export async function payouts(t: TestContext, bank: object = {}, more: Partial<ConsumerDefinition> = {}) {
  const results: (EffectFate & { readonly message: readonly unknown[] })[] = [];
  const calls: string[] = [];
  const deliver = (effect: Effect) => (calls.push(effect.id), answers[effect.type!]!(effect));
  const settled: ConsumerDefinition["routes"][string] = {
    validate: effectResult(Payout),
    history: "7d",
    handler: ({ id, tenant, key, data }) =>
      void results.push({ ...(data as EffectFate), message: [id, tenant, key] }),
  };
  const it = await billing(t, {
    ...more,
    routes: { settled, ...more.routes },
    destinations: {
      bank: {
        ...(!("via" in bank || "route" in bank) && { deliver }),
        resultRoute: "settled",
        ...bank,
      } as never,
    },
  });
  const run = () => it.consumer.runDue({ timeLimitMs: 60_000 });
  return {
    ...it,
    results,
    calls,
    run,
    /** Runs what is due, and lists the fates that the route has got so far. */
    fates: async () => (await run(), results.map(({ id, outcome }) => `${id} ${outcome}`).sort()),
    payOut: (id: string, effect = {}) =>
      it.send({ destination: "bank", id, key: id, type: id, json: { id: "po_1" }, ...effect }),
    /** Runs a command without the consumer's module. */
    inbox: (words: string) => runHere(`${words} --why asked`.split(" "), { env: { DATABASE_URL: it.url } }),
    expireAll: () =>
      it.pool.query(
        "update inbox.waiting set expires_at = now(), due_at = now() where queue = '>bank' and state = 'scheduled'",
      ),
  };
}
