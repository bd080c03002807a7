// The console's forms that were sent, so that each is carried out once. Every statement uses the primary key.
import { onlyValue, query, queryCommitted, type StoreCore } from "./connection.ts";

const claimSql = `
insert into inbox.confirmation (form) values ($1::text::uuid) on conflict (form) do nothing returning true as "isFirst"`;
const finishSql = "update inbox.confirmation set result = $2::text where form = $1::text::uuid";
const releaseSql = "delete from inbox.confirmation where form = $1::text::uuid";
const findSql = "select c.result from inbox.confirmation c where c.form = $1::text::uuid";

/** Resolves with true for the one caller that may carry the form out. */
export const claimForm = async (store: StoreCore, form: string): Promise<boolean> =>
  (await queryCommitted(store, claimSql, [form])).length > 0;

/** Keeps the result of a claimed form. Without a result, the form can be sent again. */
export const settleForm = (store: StoreCore, form: string, result: string | undefined): Promise<unknown> =>
  result === undefined ? query(store, releaseSql, [form]) : query(store, finishSql, [form, result]);

/** A claimed form has no result while it is being carried out, or if its process ended on the way. */
export const resultOf = (store: StoreCore, form: string): Promise<string | undefined> =>
  onlyValue(query(store, findSql, [form]));
