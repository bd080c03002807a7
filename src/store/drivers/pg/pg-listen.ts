import { untraced } from "../tracers.ts";
import type { PgPoolLike } from "./pg-client.ts";

/** The part of a separate `pg` client that is used. */
interface PgListener {
  connect(): Promise<unknown>;
  query(text: string): Promise<unknown>;
  on(event: "notification", listener: (notification: { readonly payload?: string }) => void): unknown;
  on(event: "end" | "error", listener: () => void): unknown;
  end(): Promise<unknown>;
}

/** `Driver.listen` on a client that is made like the pool's clients. It takes no connection from the pool. */
export async function pgListen(
  pool: PgPoolLike,
  channel: string,
  onNotification: (payload: string) => void,
  onLost: () => void,
): Promise<() => void> {
  const Client = pool.Client as new (config: unknown) => PgListener;
  const client = new Client(pool.options);
  const end = (): void => void client.end().catch(() => undefined);
  client.on("notification", ({ payload = "" }) => onNotification(payload));
  client.on("end", onLost);
  client.on("error", onLost);
  try {
    await untraced(() => client.connect());
    await untraced(() => client.query(`listen "${channel}"`));
    return end;
  } catch (error) {
    end();
    throw error;
  }
}
