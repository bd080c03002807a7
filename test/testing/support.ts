import pg from "pg";
import { defineConsumer, type Consumer, type Handler } from "../../src/index.ts";
import { testUrl } from "../support/postgres.ts";

/** The options of a certification, without its consumer. */
export const common = async () => ({
  prepare: (db: pg.Pool) =>
    db.query(`
      create table account (id text primary key, balance int not null);
      insert into account values ('a', 100), ('b', 0);
      create table entry (id bigserial primary key, token uuid not null default gen_random_uuid(), account text,
        amount int, note jsonb, at timestamptz not null default now())`),
  messages: [5, 7].map((amount) => ({ payload: { account: "a", amount } })),
  url: await testUrl(),
});

/** A handler, with more options of its route and of its consumer. */
export interface Subject {
  readonly handler: Handler<unknown, unknown, undefined>;
  readonly route?: object;
  readonly options?: object;
}

/** The options `consumer` and `route` of a certification. */
export const declaring = ({ handler, route, options }: Subject): { consumer: Consumer; route: string } => ({
  consumer: defineConsumer({
    name: "wallet",
    pool: (url) => new pg.Pool({ connectionString: url }),
    routes: { payments: { handler, ...route } },
    ...options,
  }),
  route: "payments",
});
