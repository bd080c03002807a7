import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import pg from "pg";
import { DataSource, EntitySchema, type EntityManager } from "typeorm";
import { detached, idempotent, sql, versions, type MessageHandler, type Setup } from "../../src/index.ts";
import { sent } from "../../src/relay.ts";
import { batch } from "../support/route.ts";
import { testUrl } from "../support/postgres.ts";
import type { Subject } from "./support.ts";

interface Payment {
  readonly account: string;
  readonly amount: number;
}

const read = (message: Parameters<MessageHandler>[0]): Payment => message.json() as Payment;

/** Handlers that are safe, in every form there is. */
export const right: Readonly<Record<string, Subject>> = {
  "statements on tx, one after another": {
    async handler(message, { tx }) {
      const { account, amount } = read(message);
      const { rows } = await tx.query<{ balance: number }>(
        "select balance from account where id = $1 for update",
        [account],
      );
      await tx.query("update account set balance = $1 where id = $2", [rows[0]!.balance + amount, account]);
    },
  },
  "returned statements and an effect, with serial numbers, times and UUIDs": {
    handler(message, { outbox }) {
      const { account, amount } = read(message);
      outbox.send({ destination: "mail", payload: JSON.stringify({ account, at: new Date() }) });
      return [
        sql`insert into entry (account, amount, note) values (${account}, ${amount}, ${{ at: new Date() }})`,
        sql`update account set balance = balance + ${amount} where id = ${account}`.expecting(1),
      ];
    },
    options: { destinations: { mail: () => sent() } },
  },
  "a batch": {
    handler: batch(
      (messages) => sql`
        update account set balance = balance + p.amount
          from (select p ->> 'account' as id, sum((p ->> 'amount')::int) as amount
                  from unnest(${messages.map((one) => one.text())}::jsonb[]) as p group by 1) as p
         where account.id = p.id`,
    ),
  },
  "an ORM that opens the transaction itself": {
    handler: (message, { db }) =>
      (db as unknown as EntityManager).increment(
        "account",
        { id: read(message).account },
        "balance",
        read(message).amount,
      ),
    options: {
      async orm(_: unknown, { url, onClose }: Setup) {
        const columns = { id: { type: "text", primary: true }, balance: { type: "int" } } as const;
        const entities = [new EntitySchema({ name: "account", columns })];
        const source = await new DataSource({ type: "postgres", url: url!, entities }).initialize();
        onClose(() => source.destroy());
        return source;
      },
    },
  },
  "the newest version wins": {
    handler: (message) =>
      sql`update account set balance = ${read(message).amount} where id = ${read(message).account}`,
    route: {
      protect: versions({
        entity: (message) => read(message).account,
        version: (message) => read(message).amount,
      }),
    },
  },
};

const api = createServer((_, response) => response.end("ok")).listen(0, "127.0.0.1");
await once(api, "listening");
api.unref();
const { port } = api.address() as AddressInfo;

const remembered = new Set<string>();

interface Mistake extends Subject {
  readonly found: string;
  readonly says: RegExp;
}

/** Handlers with a mistake, with the case that finds it and a part of what is said. */
export const wrong: Readonly<Record<string, Mistake>> = {
  "reads, adds and writes": {
    async handler(message, { tx }) {
      const { account, amount } = read(message);
      const text = "select balance from account where id = $1";
      const { rows } = await tx.query<{ balance: number }>(text, [account]);
      await tx.query("update account set balance = $1 where id = $2", [rows[0]!.balance + amount, account]);
    },
    found: "different messages at once",
    says: /overwrite each other's changes[\s\S]*for update[\s\S]*expected: id a, balance 112/,
  },
  "reads, adds and writes, and one connection stands still before it reads": {
    async handler(message, { tx }) {
      const { account, amount } = read(message);
      if (amount === 7) await tx.query("select pg_sleep(1)");
      const text = "select balance from account where id = $1";
      const { rows } = await tx.query<{ balance: number }>(text, [account]);
      await tx.query("update account set balance = $1 where id = $2", [rows[0]!.balance + amount, account]);
    },
    found: "different messages at once",
    says: /overwrite each other's changes[\s\S]*expected: id a, balance 112/,
  },
  "remembers ids in memory": {
    handler(message) {
      if (remembered.has(message.id)) return [];
      remembered.add(message.id);
      return sql`update account set balance = balance + ${read(message).amount} where id = ${read(message).account}`;
    },
    found: "the same result twice",
    says: /A second run of the same messages ends differently[\s\S]*Keep no state in memory/,
  },
  "calls an API": {
    async handler(message, { tx }) {
      await (await fetch(`http://127.0.0.1:${port}/mail?token=secret`)).text();
      await tx.query("update account set balance = balance + 1 where id = $1", [read(message).account]);
    },
    found: "outside",
    says: /uses GET http:\/\/127\.0\.0\.1:\d+\/mail, and[\s\S]*outbox\.send[\s\S]*ignore: \["127\.0\.0\.1:\d+"\]/,
  },
  "writes on a connection of its own": {
    async handler(message, { tx }) {
      const { rows } = await tx.query<{ name: string }>("select current_database() as name");
      const url = new URL(await testUrl());
      url.pathname = rows[0]!.name;
      const client = new pg.Client({ connectionString: url.href });
      await client.connect();
      await detached(() => client.query("update account set balance = balance + $1", [read(message).amount]));
      await client.end();
    },
    found: "a crash before the commit",
    says: /does not put everything right[\s\S]*only through what the handler receives[\s\S]*id a, balance 124/,
  },
  "lets the last message win": {
    handler: (message) =>
      sql`update account set balance = ${read(message).amount} where id = ${read(message).account}`,
    found: "another order",
    says: /depends on the order[\s\S]*the same key/,
  },
  "updates from a list in which an account occurs twice": {
    handler: batch(
      (messages) => sql`
        update account set balance = balance + (p ->> 'amount')::int
          from unnest(${messages.map((one) => one.text())}::jsonb[]) as p
         where account.id = p ->> 'account'`,
    ),
    found: "many messages in one transaction",
    says: /share a transaction[\s\S]*add up/,
  },
  "counts without ids": {
    handler: (message) =>
      sql`update account set balance = balance + ${read(message).amount} where id = ${read(message).account}`,
    route: { protect: idempotent() },
    found: "delivered again",
    says: /delivered again changes the tables again[\s\S]*ids\(\)/,
  },
};
