// A recipe of docs/operations/adopting.md, which has the steps for its rollout.
import type { ConsumerOutbox, HandlerTx } from "transactional-inbox";

type Row = { id: string; key: string | null; type: string; payload: object };
type Events = ConsumerOutbox<{ destination: "events"; json: object }>;

/**
 * Moves unsent rows of `old_outbox` to the destination `events`, in the order of their `id`. It moves all rows of `key`, or without a key
 * the oldest 500 rows.
 */
export async function moveUnsent(tx: HandlerTx, outbox: Events, key?: string) {
  // With "skip locked", a row could overtake an earlier row of its key.
  const { rows } = await tx.query<Row>(
    `select id, key, type, payload from old_outbox
      where sent_at is null and ($1::text is null or key = $1) order by id limit $2 for update`,
    [key ?? null, key === undefined ? 500 : null],
  );
  if (rows.length === 0) return;
  await outbox.sendAll(
    tx,
    rows.map(({ id, key, type, payload }) => ({
      destination: "events",
      id: `old/${id}`,
      tenant: "",
      key: key ?? undefined,
      type,
      json: payload,
    })),
  );
  await tx.query("update old_outbox set sent_at = now() where id = any($1)", [rows.map(({ id }) => id)]);
}
