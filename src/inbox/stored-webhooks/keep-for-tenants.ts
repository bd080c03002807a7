import { ignore } from "../../errors.ts";
import { ensureRequestState } from "./request-state.ts";
import type { Message } from "../../message/message.ts";
import { tableLocks } from "../../store/locks.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { SchemaStores } from "../../store/many-schemas/schema-stores.ts";
import { waits } from "../../store/queue/waits.ts";
import type { Store } from "../../store/store.ts";
import { within } from "../../util/within.ts";
import { asError, isStoreAway } from "../failure/classify-error.ts";
import type { RouteEngine } from "../engine.ts";
import type { Processed } from "../../message/outcome.ts";

/** Long enough for a schema to count as silent. */
const turnMs = 5_000;
/** Storing may first look in these tables for another id of the webhook. That statement would wait for as long as their lock lasts. */
const readFirst = ["message", "message_closed", "waiting"];

export interface KeepingParts {
  readonly stores: SchemaStores;
  /** The store of `home` that does not wait for handlers. */
  readonly storing: Store;
  readonly home: RouteEngine;
  readonly detourOf: (name: string, parts: { readonly store: Store }) => RouteEngine;
}

/** Webhooks of one schema that are stored together. The list is emptied when their turn comes. */
interface Group {
  readonly webhooks: Message[];
  readonly kept: Promise<readonly Processed<never>[]>;
}

type Keep = (own: RouteEngine, webhook: Message) => Promise<Processed<never>>;

/** Returns `accept` for the webhook of a tenant. While its schema is locked, the webhook waits in `home`, as a broker's message does. */
export function keepingWebhooks({ stores, storing, home, detourOf }: KeepingParts): Keep {
  const detours = new Map<string, RouteEngine>();
  /** The last group of each schema. The next one waits for it, so that the webhooks of a key go to the same place. */
  const last = new Map<string, Group>();

  /** Finds the webhooks that can go to their own schema: it is not locked, and none of their key waits in `home`. */
  async function direct(schema: string, webhooks: readonly Message[]): Promise<readonly Message[]> {
    if (stores.isSilent(schema)) return [];
    if ((await tableLocks(storing, schema)).some(({ table }) => readFirst.includes(table))) return [];
    const name = detourName(home.consumer, schema);
    if (!(await waits(inTime(storing), name))) return webhooks;
    const lines = [...Map.groupBy(webhooks, ({ tenant, key }) => `${tenant}\0${key}`).values()];
    const areKept = await Promise.all(lines.map(([first]) => home.answers.waits(first!, name)));
    return lines.filter((_, i) => !areKept[i]).flat();
  }

  async function keep(own: RouteEngine, webhooks: readonly Message[]): Promise<Processed<never>[]> {
    const schema = stores.schemaOf(webhooks[0]!);
    const found = await direct(schema, webhooks).catch((error: unknown) =>
      isStoreAway(error) ? asError(error) : webhooks,
    );
    // A second try would only double the wait.
    if (found instanceof Error) {
      const failed = { outcome: "failed", settle: "retry", retryAfterMs: 1_000, error: found } as const;
      for (const webhook of webhooks) ensureRequestState(webhook).storing = failed;
      return webhooks.map(() => failed);
    }
    const tried = found.length > 0 ? await own.accept(found) : [];
    const isBusy = tried.some(({ outcome }) => outcome === "busy");
    const isAway =
      stores.isSilent(schema) || (isBusy && (await tableLocks(storing, schema).catch(() => [])).length > 0);
    const outcomes = new Map(found.map((webhook, i) => [webhook, tried[i]!]));
    const left = webhooks.filter(
      (one) => !outcomes.has(one) || (isAway && outcomes.get(one)!.settle !== "ack"),
    );
    if (left.length > 0) {
      const name = detourName(home.consumer, schema);
      // No repeat can take its place there, so it is ready.
      for (const state of left.map(ensureRequestState)) state.unapplied = undefined;
      const detour = detours.getOrInsertComputed(name, () => detourOf(name, { store: storing }));
      for (const [i, kept] of (await detour.accept(left)).entries()) outcomes.set(left[i]!, kept);
    }
    return webhooks.map((webhook) => outcomes.get(webhook)!);
  }

  function openGroup(schema: string, own: RouteEngine): Group {
    const turn = within(last.get(schema)?.kept.catch(ignore) ?? Promise.resolve(), turnMs);
    const webhooks: Message[] = [];
    const kept: Promise<Processed<never>[]> = turn
      .then(() => keep(own, webhooks.splice(0)))
      .finally(() => last.get(schema)?.kept === kept && last.delete(schema));
    return last.set(schema, { webhooks, kept }).get(schema)!;
  }

  return async (own, webhook) => {
    const schema = stores.schemaOf(webhook);
    const open = last.get(schema);
    const { webhooks, kept } = open?.webhooks.length ? open : openGroup(schema, own);
    const place = webhooks.push(webhook) - 1;
    return (await kept)[place]!;
  };
}
