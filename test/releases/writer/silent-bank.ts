import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type pg from "pg";

/** A bank whose answers get lost. */
export interface SilentBank extends AsyncDisposable {
  readonly url: string;
  /** Counts the transfers that it has paid. */
  paid(): Promise<number>;
}

/** Starts a bank that pays once for each Idempotency-Key, notes the key in `table`, and answers with 504. */
export async function silentBank(pool: pg.Pool, table: "paid_out" | "paid_twins"): Promise<SilentBank> {
  const server = createServer(({ headers }, response) => {
    const row = [headers["idempotency-key"], headers["ce-source"]];
    void pool
      .query(`insert into ${table} values ($1, $2) on conflict do nothing`, row)
      .then(() => response.writeHead(504).end());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    paid: async () => (await pool.query(`select from ${table}`)).rows.length,
    [Symbol.asyncDispose]: async () => void (await once(server.close(), "close")),
  };
}
