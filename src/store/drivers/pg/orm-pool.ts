import { ignore } from "../../../errors.ts";
import type { OwnConnections } from "../../../orm/orm-kind.ts";
import type { PgClientLike, PgPoolLike } from "./pg-client.ts";

/** The clients of `pg` that an ORM keeps in a pool of another kind, as a pool of `pg`. */
export function poolOver({ acquire, release, use }: OwnConnections): PgPoolLike {
  return {
    async connect() {
      const client = (await acquire()) as PgClientLike & { end(): Promise<void> };
      client.release = (error) => {
        // Such a pool only looks at a client when it hands it out again. Until then, an open transaction would keep its locks.
        if (error) client.end().catch(ignore);
        release(client, Boolean(error));
      };
      return client;
    },
    on: ignore,
    options: { max: use().max },
    get totalCount() {
      return use().demand;
    },
  };
}
