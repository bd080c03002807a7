import type { InboxError } from "../../errors.ts";
import { withData } from "../../message/create-message.ts";
import type { Message } from "../../message/message.ts";
import { validateData } from "../../message/schema.ts";
import { isFromOutbox } from "../../store/queue/earlier-messages.ts";
import { parksKey } from "../key-order.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { obstacles } from "../sharing/handler-profile.ts";
import { ownWay, type Way } from "../sharing/sharing.ts";

/** A message whose payload does not fit the consumer's schema. */
export interface Unreadable {
  readonly item: Item;
  readonly error: InboxError;
}

/** Messages with their payloads read. */
export interface Readable {
  readonly items: Batch;
  /** The messages of `items`, with their data. */
  readonly messages: readonly Message[];
  readonly unreadable: readonly Unreadable[];
}

/**
 * Reads the payloads with the consumer's schema, before any handler runs. Messages that must wait for an
 * unreadable one are left out.
 */
export function readPayloads(
  context: LaneContext,
  batch: Batch,
  way: Way = ownWay,
): Readable | Promise<Readable> {
  const schema = context.payloadSchema;
  if (schema !== undefined) return validated(context, batch, { schema, way });
  const messages: Message[] = [];
  for (const { message } of batch) messages.push(message);
  return { items: batch, messages, unreadable: [] };
}

async function validated(
  context: LaneContext,
  batch: Batch,
  { schema, way }: { readonly schema: NonNullable<LaneContext["payloadSchema"]>; readonly way: Way },
): Promise<Readable> {
  const items: Item[] = [];
  const messages: Message[] = [];
  const unreadable: Unreadable[] = [];
  const blocked = new Set<string | undefined>();
  for (const item of batch) {
    if (blocked.has(item.order)) continue;
    const pending = validateData(schema, item.message);
    const validation = "then" in pending ? await pending : pending;
    if ("then" in pending && context.settings.transactions === "auto") {
      context.sharing.profile.note(obstacles.schema);
      // It may have read the database, where the messages before it are not committed yet.
      if (way.plain !== undefined && items.length > 0) break;
    }
    if (validation.ok) {
      items.push(item);
      messages.push(withData(item.message, validation.data));
    } else if (item.position === undefined) {
      unreadable.push({ item, error: validation.error });
      if (parksKey(context, item) || (isFromOutbox(item) && item.order !== undefined))
        blocked.add(item.order);
    } else {
      // Its entry in quarantine moves the log forward, so the records before it must be committed first.
      if (items.length === 0) unreadable.push({ item, error: validation.error });
      break;
    }
  }
  return { items, messages, unreadable };
}
