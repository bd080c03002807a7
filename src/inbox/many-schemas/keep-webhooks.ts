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

type Keep = (own: Inbox, webhook: Message, call: CallOptions) => Promise<Processed>;

/** Returns `accept` for the webhook of a tenant. While its schema is locked, the webhook waits in `home`, as a broker's message does. */
export function keepingWebhooks({ stores, storing, home, detourOf }: KeepingParts): Keep {
  const detours = new Map<string, Inbox>();
  /** The last webhook of each key that is being stored. The next one waits for it, so that it goes to the same place. */
  const last = new Map<string, Promise<unknown>>();

  const keep: Keep = async (own, webhook, call) => {
    const schema = stores.schemaOf(webhook);
    const name = detourName(home.consumer, schema);
    const isKept =
      stores.isSilent(schema) || (await home.answers.waits(webhook, call.source!, name).catch(asError));
    // A second try would only double the wait.
    if (isKept instanceof Error && isStoreAway(isKept)) {
      const failed = { outcome: "failed", settle: "retry", retryAfterMs: 1_000, error: isKept } as const;
      addNotes(webhook, { storing: failed });
      return failed;
    }
    const locks = (): Promise<readonly TableLock[]> => tableLocks(storing, schema).catch(() => []);
    if (isKept !== true && !(await locks()).some(({ table }) => readFirst.includes(table))) {
      const kept = (await own.accept([webhook], call))[0]!;
      const isLocked = kept.outcome === "busy" && (await locks()).length > 0;
      if (kept.settle === "ack" || !(stores.isSilent(schema) || isLocked)) return kept;
    }
    // No repeat can take the place of a copy there.
    addNotes(webhook, { unapplied: undefined });
    if (!detours.has(name)) detours.set(name, detourOf(name, storing));
    return (await detours.get(name)!.accept([webhook], call))[0]!;
  };

  return (own, webhook, call) => {
    const key = `${webhook.tenant}\0${webhook.key ?? webhook.id}`;
    const kept = within(last.get(key) ?? Promise.resolve(), turnMs).then(() => keep(own, webhook, call));
    const ended: Promise<unknown> = kept
      .catch(ignore)
      .then(() => last.get(key) === ended && last.delete(key));
    last.set(key, ended);
    return kept;
  };
}
