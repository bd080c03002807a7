import type { Closers } from "../consumer/setup.ts";

/** These members are not public. */
interface Client {
  readonly _originalClient?: Client;
  _engine: object;
  readonly _engineConfig: { readonly adapter?: { readonly options?: object } };
  $disconnect(): Promise<void>;
}

const moved = new WeakSet<Client>();

const another = <Like extends object>(like: Like, ...args: readonly unknown[]): Like =>
  Reflect.construct(like.constructor, args) as Like;

/** Gives a global Prisma client an engine for the database at `url`, until `closers` run. Prisma cannot use a connection of the inbox. */
export function movePrisma(given: object, url: string, closers: Closers): void {
  const client = (given as Client)._originalClient ?? (given as Client);
  if (moved.has(client)) return;
  const { _engine: own, _engineConfig: config } = client;
  const adapter =
    config.adapter && another(config.adapter, { connectionString: url, max: 50 }, config.adapter.options);
  const twin = another(client, adapter ? { adapter } : { datasourceUrl: url });
  client._engine = twin._engine;
  moved.add(client);
  closers.add(() => {
    client._engine = own;
    moved.delete(client);
    return twin.$disconnect();
  });
}
