import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "../../../examples/demo/random.ts";
import { testDatabase } from "../../support/postgres.ts";
import { Books, type Payment } from "./books.ts";
import { growthOf } from "./growth.ts";

test("the books know what is lost, doubled, or was applied though it was discarded", async (t) => {
  const { pool } = await testDatabase(t);
  await pool.query(`
    create table applied (seq bigserial, n int, sent_at bigint, at timestamptz default clock_timestamp());
    create table receipt (seq bigserial, n int);
    create table account (balance bigint)`);
  const books = new Books(pool, seededRandom(1));
  const payments = Array.from({ length: 500 }, () => books.next());
  const discarded = payments.filter(({ kind, n }) => kind === "wrong" && n % 2 === 1);
  assert.ok(discarded.length > 0, "the seed gives a payment to discard");
  const apply = (...list: readonly (Payment | undefined)[]) =>
    pool.query("insert into applied (n, sent_at) select unnest($1::int[]), 0", [list.map((one) => one!.n)]);

  const [lost, twice, ...others] = payments.filter((payment) => !discarded.includes(payment));
  await apply(twice, ...others);
  await books.compare();
  await pool.query("insert into receipt (n) select n from generate_series(10, 500, 10) n");
  await books.compare();
  assert.deepEqual([books.open, books.doubled], [1, 0], "one is lost");
  assert.deepEqual(books.openPayments(5), [lost!.n]);

  await apply(twice);
  await books.compare();
  assert.equal(books.doubled, 1, "in a later look");
  await apply(discarded[0]);
  await books.compare();
  assert.equal(books.doubled, 2);
  await pool.query("insert into receipt (n) values (10)");
  await books.compare();
  assert.equal(books.doubled, 3, "a receipt");

  const total = [twice!, ...others].reduce((sum, { amount }) => sum + amount, 0);
  await pool.query("insert into account values ($1)", [total]);
  assert.equal(await books.balanced(), true);
  await pool.query("update account set balance = balance + 1");
  assert.equal(await books.balanced(), false);
});

test("growth is the last quarter against the first, without the first tenth", () => {
  const samples = Array.from({ length: 40 }, (_, i) => ({ flat: i < 4 ? 1 : 50, growing: 100 + i }));
  const { flat, growing } = growthOf(samples);
  assert.deepEqual(flat, { first: 50, last: 50, ratio: 1 });
  assert.deepEqual(growing, { first: 108, last: 135, ratio: 1.25 });
});
