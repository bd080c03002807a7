import { createSealer } from "../../../../src/store/sealer.ts";
import type { Remembered } from "../check/kept-history.ts";
import { consumer, type Body } from "../protocol.ts";
import { payloadKeys } from "../service/config.ts";
import type { World } from "./world.ts";

interface Row extends Pick<Remembered, "outcome"> {
  readonly consumer: string;
  readonly digest: string;
  readonly route: string | null;
  readonly payload: Buffer;
  readonly keyId: string | null;
}

/** Reads the history of the service's routes, in the order in which each schema has handled the messages. */
export async function remembered({ database }: World): Promise<Remembered[]> {
  const sealer = createSealer(payloadKeys);
  const found: Remembered[] = [];
  for (const schema of database.schemas) {
    const { rows } = await database.pool.query<Row>(
      `select h.consumer, replace(h.digest::text, '-', '') as digest, h.outcome, d.route, h.payload, h.payload_key_id as "keyId"
         from ${schema}.inbox_history h left join ${schema}.declared_route d on d.consumer = h.consumer and d.source = h.source
        where split_part(h.consumer, '@', 1) = $1 order by h.handled_at`,
      [consumer],
    );
    for (const row of rows) {
      const body = JSON.parse(Buffer.from((await sealer.openPayload(row, row))!).toString()) as Body;
      found.push({ outcome: row.outcome, way: row.route?.replace("by-", "") ?? "", body });
    }
  }
  return found;
}
