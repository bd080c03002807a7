import type pg from "pg";
import type { Random } from "../../../examples/demo/random.ts";

/** `flaky` fails now and then, `wrong` always, until someone repairs it. */
export type Kind = "plain" | "flaky" | "wrong";

export interface Payment {
  readonly n: number;
  readonly kind: Kind;
  readonly account: number;
  readonly amount: number;
  /** In milliseconds since 1970. */
  readonly sentAt: number;
}

export const accounts = 50;

/** Whether the operator discards a payment. The other wrong ones are repaired. */
export const isDiscarded = ({ kind, n }: Pick<Payment, "kind" | "n">): boolean =>
  kind === "wrong" && n % 2 === 1;

interface AppliedRow {
  readonly seq: string;
  readonly n: number;
  readonly ms: number | null;
}

/**
 * Compares what was sent with what the tables say, again and again. It takes each row out of them as soon as it is compared,
 * so that neither the tables nor this process grow.
 */
export class Books {
  readonly #pool: pg.Pool;
  readonly #random: Random;
  readonly #sent = new Map<number, Payment>();
  readonly #receipts = new Set<number>();
  /** Compared, but perhaps still in the tables. */
  readonly #compared = { applied: new Set<string>(), receipt: new Set<string>() };
  #next = 1;
  #total = 0;
  applied = 0;
  doubled = 0;

  constructor(pool: pg.Pool, random: Random) {
    this.#pool = pool;
    this.#random = random;
  }

  /** Makes up the next payment. It must take effect once, or never if it is to be discarded. */
  next(): Payment {
    const kind = this.#random.chance(0.002) ? "wrong" : this.#random.chance(0.01) ? "flaky" : "plain";
    const n = this.#next++;
    const account = this.#random.whole(1, accounts);
    const payment: Payment = { n, kind, account, amount: this.#random.whole(1, 1_000), sentAt: Date.now() };
    if (!isDiscarded(payment)) this.#sent.set(n, payment);
    return payment;
  }

  /** What has not taken effect yet. */
  get open(): number {
    return this.#sent.size + this.#receipts.size;
  }

  openPayments(limit: number): readonly number[] {
    return [...this.#sent.keys()].slice(0, limit);
  }

  /** Compares what is new. Resolves with how long each payment took from sending to its effect, in milliseconds. */
  async compare(): Promise<readonly number[]> {
    const times: number[] = [];
    await this.#take("applied", "(extract(epoch from at) * 1000 - sent_at)::float8", ({ n, ms }) => {
      const payment = this.#sent.get(n);
      if (payment === undefined) return void this.doubled++;
      this.#sent.delete(n);
      this.#total += payment.amount;
      this.applied++;
      if (n % 10 === 0) this.#receipts.add(n);
      // Others wait for their next attempt, or for a person.
      if (payment.kind === "plain") times.push(ms ?? 0);
    });
    await this.#take("receipt", "null", ({ n }) => {
      if (!this.#receipts.delete(n)) this.doubled++;
    });
    return times;
  }

  /** Whether the balances are the sum of all payments that took effect. */
  async balanced(): Promise<boolean> {
    const { rows } = await this.#pool.query<{ total: string }>(
      "select sum(balance)::text as total from account",
    );
    return rows[0]?.total === String(this.#total);
  }

  async #take(table: "applied" | "receipt", ms: string, each: (row: AppliedRow) => void): Promise<void> {
    const compared = this.#compared[table];
    const { rows } = await this.#pool.query<AppliedRow>(
      `select seq::text, n, ${ms} as ms from ${table} order by seq`,
    );
    for (const row of rows) {
      if (compared.has(row.seq)) continue;
      compared.add(row.seq);
      each(row);
    }
    // If the answer is lost, the next call finds them again.
    await this.#pool.query(`delete from ${table} where seq = any ($1::bigint[])`, [[...compared]]);
    compared.clear();
  }
}
