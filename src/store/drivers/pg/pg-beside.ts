import type { PgClientLike, PgPoolLike } from "./pg-client.ts";

interface PgOwnClient extends PgClientLike {
  connect(): Promise<unknown>;
  end(): Promise<unknown>;
  ref?(): void;
  unref?(): void;
}

/**
 * A pool of one connection beside another pool, made like the connections of that one. It opens when it is needed, and only keeps the process
 * alive while someone has it. Once the other pool has ended, it gives no connection any more.
 */
export function pgBeside(pool: PgPoolLike): { readonly pool: PgPoolLike; close(): void } {
  const Client = pool.Client as new (config: unknown) => PgOwnClient;
  let open: PgOwnClient | undefined;
  let opening: PgOwnClient | undefined;

  function close(): void {
    // Otherwise it would stay open if the server answers later.
    opening?.connection?.stream?.destroy?.();
    void open?.end().catch(() => undefined);
    open = undefined;
  }

  async function connect(): Promise<PgClientLike> {
    if (pool.ending === true) throw new Error("The pool has ended.");
    if (open !== undefined) {
      open.ref?.();
      return open;
    }
    const client = (opening = new Client(pool.options));
    // Without a listener, a connection that is lost while it is idle would end the process.
    client.on("error", () => undefined);
    client.on("end", () => {
      if (open === client) open = undefined;
    });
    client.release = (error) => {
      if (error === undefined) client.unref?.();
      else close();
    };
    try {
      await client.connect();
      await prepareLike(pool, client);
    } catch (error) {
      void client.end().catch(() => undefined);
      throw error;
    } finally {
      if (opening === client) opening = undefined;
    }
    return (open = client);
  }

  return { pool: { Client, options: { max: 1 }, on: () => undefined, connect }, close };
}

/** Does with a new client what the pool does with its own. Applications set their role or their search path that way. */
async function prepareLike(pool: PgPoolLike, client: PgClientLike): Promise<void> {
  type Hook = (client: PgClientLike, done?: (error?: Error) => void) => unknown;
  const { onConnect, verify } = (pool.options ?? {}) as { onConnect?: Hook; verify?: Hook };
  await onConnect?.(client);
  for (const event of ["connect", "acquire"] as const)
    for (const listener of pool.listeners?.(event) ?? []) await (listener as Hook).call(pool, client);
  if (verify !== undefined)
    await new Promise<void>(
      (resolve, reject) => void verify(client, (error) => (error ? reject(error) : resolve())),
    );
}
