import { columnOf, queryByIndex, type StoreCore } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";

/** By the primary key. The table is empty, except from a cancellation to the next take. */
const cancelledSql = `select c.position::text as "position" from inbox.cancellation c where c.queue = $1::text and c.pending`;

/** Resolves with the positions of the effects that were cancelled while a relay had them in hand. */
export async function cancelledInHand(store: StoreCore, destination: string): Promise<readonly string[]> {
  return columnOf("position", queryByIndex(store, cancelledSql, [destinationQueue(destination)]));
}
