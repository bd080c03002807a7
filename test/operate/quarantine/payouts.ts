// A consumer that pays out through a provider, with its commands and its console.
import type { TestContext } from "node:test";
import { again, createAdmin, defineConsumer, sent, type EffectInput } from "../../../src/index.ts";
import type { Answer, Destination } from "../../../src/relay.ts";
import { runHere } from "../../cli/in-process.ts";
import { desk } from "../../console/desk.ts";
import { shop } from "../../consumer/support.ts";
import { inTransaction } from "../../outbox/support.ts";

export const ann = { by: "ann", why: "the provider has answered" };
export const timeout = (): Answer => again("timeout", { ambiguous: true });

export interface Payouts {
  /** Of the destination. One attempt by default. */
  readonly options?: Destination;
  /** More of the destination's declaration, and of the consumer's. */
  readonly declared?: object;
  readonly consumer?: object;
}

export async function payouts(t: TestContext, given: Payouts = {}) {
  const { pool, closing, url, ...place } = await shop(t);
  const calls: string[] = [];
  const answers = new Map<string, () => Answer>();
  const via = (): Destination => ({
    async deliver({ id }) {
      calls.push(id);
      const answer = answers.get(id) ?? sent;
      answers.delete(id);
      return answer();
    },
    ...given.options,
    retry: { maxAttempts: 1, ...given.options?.retry },
  });
  const destinations = { provider: { via, history: "90d" as const, ...given.declared } };
  const consumer = closing(defineConsumer({ ...place.options, destinations, ...given.consumer }));
  const store = await consumer.store();
  const admin = createAdmin({ store });
  const run = () => consumer.runDue({ timeLimitMs: 120_000 });
  const request = (id: string, more: Partial<EffectInput> = {}) =>
    inTransaction(pool, (tx) => consumer.outbox.send(tx, { ...more, destination: "provider", id, json: {} }));
  return {
    ...desk({ store }),
    admin,
    calls,
    consumer,
    logged: place.logged,
    pool,
    request,
    run,
    store,
    /** Requests a payout whose first call gets this answer, and returns its entry. */
    async failed(id: string, answer: () => Answer, more: Partial<EffectInput> = {}): Promise<string> {
      answers.set(id, answer);
      await request(id, more);
      await run();
      calls.length = 0;
      return (await admin.listQuarantine({ messageId: id }))[0]!.id;
    },
    age: (id: string, interval: string) =>
      pool.query("update inbox.attempt set at = at - $2::interval where message_id = $1", [id, interval]),
    open: async () => (await admin.listQuarantine()).map(({ messageId }) => messageId).sort(),
    /** Runs a command without a module. */
    async inbox(line: string, ...words: string[]) {
      const args = [...line.split(" "), ...words];
      const { code, stdout, stderr } = await runHere(args, { env: { DATABASE_URL: url } });
      return { code, text: stdout + stderr };
    },
  };
}

/** The address and the hidden fields of the form with this label. */
export function formNamed(page: string, label: string): [string, Record<string, string>] {
  const forms = [...page.matchAll(/<form [^>]*method="post" action="\/ops\/inbox([^"]*)"[^]*?<\/form>/g)];
  const [form, action = ""] = forms.find(([text]) => text.includes(`aria-label="${label}"`))!;
  const hidden = [...form.matchAll(/(?:type="hidden"|<button[^>]*) name="([^"]*)" value="([^"]*)"/g)];
  const fields = Object.fromEntries(hidden.map(([, name = "", value = ""]) => [name, value]));
  return [action.replaceAll("&#38;", "&"), { ...fields, why: ann.why }];
}
