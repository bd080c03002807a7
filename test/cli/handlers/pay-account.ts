import { PermanentError, type HandlerTx, type Message } from "transactional-inbox";

export const options = { name: "accounting", retry: { maxAttempts: 2, delayMs: 100 } };

export const prepare = (db: HandlerTx) =>
  db.query("create table if not exists account (id text primary key, balance bigint not null default 0)");

export default async (message: Message, { tx }: { tx: HandlerTx }) => {
  const { account, amount } = message.json() as { account: string; amount: number };
  const { rowCount } = await tx.query("update account set balance = balance + $1 where id = $2", [
    amount,
    account,
  ]);
  if (rowCount === 0) throw new PermanentError(`no account ${account}`);
};
