// A billing service that reminds a customer some hours after a failed payment, unless the invoice is paid by then.
import pg from "pg";
import { z } from "zod";
import {
  defineConsumer,
  endedEffect,
  formats,
  PermanentError,
  refused,
  sent,
  sql,
  type RouteHandler,
} from "../../../src/index.ts";

export const tables = `
create table invoice (id int primary key, is_paid bool not null default false);
create table reminder (invoice int, message_id text);
create table unsent (id text, outcome text, was_paid bool);
create table mended ()`;

/** What becomes of the text message that each customer gets along with the reminder. */
export const fates = ["sent", "refused", "expired"] as const;

const Event = z.object({
  id: z.string(),
  key: z.string(),
  invoice: z.int(),
  /** Set if the payment has failed. */
  remind: z.object({ delayMs: z.int(), text: z.enum(fates) }).optional(),
  /** What happens to the handler until the table `mended` has a row. */
  trouble: z.enum(["none", "failing", "paused", "quarantined"]).optional(),
});
export type Event = z.infer<typeof Event>;

const Invoice = z.int();
const Fate = z.enum(fates);

type Book = RouteHandler<typeof Event, undefined, { remind: typeof Invoice; text: typeof Fate }>;

const book: Book = async ({ data: { key, invoice, remind, trouble } }, { tx, outbox }) => {
  if (remind !== undefined) {
    const { delayMs, text } = remind;
    const lifetimeMs = text === "expired" ? delayMs + 1 : undefined;
    outbox.send({ destination: "remind", id: `invoice/${invoice}`, key, delayMs, json: invoice });
    outbox.send({ destination: "text", id: `invoice/${invoice}`, key, delayMs, lifetimeMs, json: text });
    return sql`insert into invoice (id) values (${invoice})`;
  }
  if (trouble === "failing" || trouble === "quarantined") {
    const { rowCount } = await tx.query("select from mended");
    if (rowCount === 0) throw new (trouble === "failing" ? Error : PermanentError)("The account is unknown.");
  }
  return sql`update invoice set is_paid = true where id = ${invoice}`.expecting(1);
};

const webhookRoute = (producer: string) => ({
  webhook: { verify: false as const, keepFailed: true },
  format: formats.json({ producer, idPath: "/id", keyPath: "/key" }),
  validate: Event,
  handler: book,
});

/** `mail` is called for each attempt to send a reminder. */
export const dunning = (url: string, mail: (invoice: number, effectId: string) => Promise<unknown>) =>
  defineConsumer({
    name: "billing",
    pool: () => new pg.Pool({ connectionString: url }),
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    workerLeaseMs: 1_500,
    retry: { delayMs: 20_000, maxDelayMs: 600_000, maxAttempts: 100 },
    routes: {
      cards: webhookRoute("cards"),
      wallets: webhookRoute("wallets"),
      transfers: { validate: Event, handler: book },
      cheques: { validate: Event, handler: book },
      remind: {
        validate: Invoice,
        async handler({ id, data: invoice }, { tx, outbox }) {
          const { rowCount } = await tx.query(
            sql`insert into reminder select id, ${id} from invoice where id = ${invoice} and not is_paid`,
          );
          if (rowCount === 1) outbox.send({ destination: "mail", json: invoice });
        },
      },
      unsent: {
        validate: endedEffect,
        handler: ({ data: { id, outcome } }) =>
          sql`insert into unsent select ${id}, ${outcome}, is_paid from invoice where 'invoice/' || id = ${id}`,
      },
    },
    destinations: {
      remind: { route: "remind" },
      mail: { validate: Invoice, deliver: (effect) => mail(effect.json(), effect.id).then(() => sent()) },
      text: {
        validate: Fate,
        failureRoute: "unsent",
        deliver: (effect) =>
          effect.json() === "refused" ? refused(new Error("There is no such number.")) : sent(),
      },
    },
  });
