import { query } from "../connection.ts";
import { hasProducer, soughtProducer } from "../decoded-values.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { comparable } from "../safe-text.ts";
import type { Store } from "../store.ts";

/** Which of the effects that have ended to look for. An attempt has neither the type nor the key of its effect. */
export interface EndedEffects {
  readonly destination: string;
  readonly outcome: "sent" | "expired";
  readonly producer?: string | undefined;
  readonly tenant?: string | undefined;
  readonly messageId?: string | undefined;
  readonly since?: Date | undefined;
  readonly until?: Date | undefined;
}

/** By a scan of the attempts, and the primary key of the history. */
const lackingSql = `
select 1 as one from inbox.attempt e
 where e.queue = $1::text and e.outcome = $2::text
   and ${hasProducer("e.producer", "$3", "e.queue")}
   and ($4::text is null or e.tenant = $4::text) and ($5::text is null or e.message_id = $5::text)
   and e.at >= coalesce($6::text::timestamptz, '-infinity') and e.at < coalesce($7::text::timestamptz, 'infinity')
   and not exists (select from inbox.inbox_history h where h.digest = e.digest offset 0)
 limit 1`;

/** Whether the attempts show an effect that the history of its destination does not have. */
export async function lacksEffects(store: Store, effects: EndedEffects): Promise<boolean> {
  const { destination, outcome, producer, tenant, messageId, since, until } = effects;
  const names = [soughtProducer(store, producer, "declared"), comparable(tenant), comparable(messageId)];
  const times = [since?.toISOString(), until?.toISOString()];
  return (
    (await query(store, lackingSql, [destinationQueue(destination), outcome, ...names, ...times])).length > 0
  );
}
