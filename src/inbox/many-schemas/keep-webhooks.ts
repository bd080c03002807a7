import { ignore } from "../../errors.ts";
import { addNotes, notesOf } from "../../message/create-message.ts";
import { isRejected, type Message, type Received } from "../../message/message.ts";
import { tableLocks, type TableLock } from "../../store/locks.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import type { SchemaStores } from "../../store/many-schemas/schema-stores.ts";
import type { Store } from "../../store/store.ts";
import { within } from "../../util/within.ts";
import { asError, isStoreAway } from "../failure/classify-error.ts";
import type { Inbox } from "../inbox.ts";
import type { Processed } from "../outcome.ts";
import type { CallOptions } from "../routing/call-options.ts";

export const isWebhook = (one: Received): one is Message =>
  !isRejected(one) && notesOf(one)?.webhook !== undefined;

/** Long enough for a schema to count as silent. */
const turnMs = 5_000;
/** Storing may first look in these tables for another id of the webhook. That statement would wait for as long as their lock lasts. */
const readFirst = ["message", "message_closed", "waiting"];

export interface KeepingParts {
  readonly stores: SchemaStores;
  /** The store of `home` that does not wait for handlers. */
  readonly storing: Store;
  readonly home: Inbox;
  readonly detourOf: (name: string, store: Store) => Inbox;
}

/** Webhooks of one key that are stored together. The list is emptied when their turn comes. */
interface Group {
  readonly webhooks: Message[];
  readonly kept: Promise<readonly Processed[]>;
}

type Keep = (own: Inbox, webhook: Message, call: CallOptions) => Promise<Processed>;

/** Returns `accept` for the webhook of a tenant. While its schema is locked, the webhook waits in `home`, as a broker's message does. */
export function keepingWebhooks({ stores, storing, home, detourOf }: KeepingParts): Keep {
  const detours = new Map<string, Inbox>();
  /** The last group of each key. The next one waits for it, so that it goes to the same place. */
  const last = new Map<string, Group>();

  async function keep(own: Inbox, webhooks: readonly Message[], call: CallOptions): Promise<Processed[]> {
    const schema = stores.schemaOf(webhooks[0]!);
    const name = detourName(home.consumer, schema);
    const isKept =
      stores.isSilent(schema) || (await home.answers.waits(webhooks[0]!, call.source!, name).catch(asError));
    // A second try would only double the wait.
    if (isKept instanceof Error && isStoreAway(isKept)) {
      const failed = { outcome: "failed", settle: "retry", retryAfterMs: 1_000, error: isKept } as const;
      for (const webhook of webhooks) addNotes(webhook, { storing: failed });
      return webhooks.map(() => failed);
    }
    const locks = (): Promise<readonly TableLock[]> => tableLocks(storing, schema).catch(() => []);
    let tried: Processed[] = [];
    if (isKept !== true && !(await locks()).some(({ table }) => readFirst.includes(table))) {
      tried = await own.accept(webhooks, call);
      const isLocked = tried.some(({ outcome }) => outcome === "busy") && (await locks()).length > 0;
      if (!stores.isSilent(schema) && !isLocked) return tried;
    }
    const left = webhooks.filter((_, i) => tried[i]?.settle !== "ack");
    // No repeat can take the place of a copy there.
    for (const webhook of left) addNotes(webhook, { unapplied: undefined });
    if (!detours.has(name)) detours.set(name, detourOf(name, storing));
    const kept = await detours.get(name)!.accept(left, call);
    return webhooks.map((webhook, i) => kept[left.indexOf(webhook)] ?? tried[i]!);
  }

  function openGroup(key: string, own: Inbox, call: CallOptions): Group {
    const turn = within(last.get(key)?.kept.catch(ignore) ?? Promise.resolve(), turnMs);
    const webhooks: Message[] = [];
    const kept: Promise<Processed[]> = turn
      .then(() => keep(own, webhooks.splice(0), call))
      .finally(() => last.get(key)?.kept === kept && last.delete(key));
    return last.set(key, { webhooks, kept }).get(key)!;
  }

  return async (own, webhook, call) => {
    const key = [stores.schemaOf(webhook), call.source, webhook.tenant, webhook.key ?? webhook.id].join("\0");
    const open = last.get(key);
    const { webhooks, kept } = open?.webhooks.length ? open : openGroup(key, own, call);
    const place = webhooks.push(webhook) - 1;
    return (await kept)[place]!;
  };
}
