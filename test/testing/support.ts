import type pg from "pg";
import { testUrl } from "../support/postgres.ts";

/** The options of a certification, without its handler. */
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
