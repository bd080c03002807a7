// What the pages of 0.5.0 and later take for granted around their code blocks. A page's first block is a whole module, and later ones refer to it.
import { releasesFrom } from "../releases/releases.ts";
import type { Setting } from "./released-examples.ts";

const zod = 'import { z } from "zod";';
const payment = `${zod}\nconst Payment = z.object({ account: z.string(), amount: z.int() });`;

/** The block is one entry of `routes`. */
const ofRoutes: Setting = {
  before: `import { byType, defineConsumer, quarantine } from "transactional-inbox";
${payment}
const cachedBalances = new Map<string, number>();
defineConsumer({ name: "accounting", pool, routes: {`,
  after: "} });",
};

const wholeRoute: Setting = {
  before: `import type { RouteDefinition, RouteHandler } from "transactional-inbox";
${payment}
declare const credit: RouteHandler<typeof Payment>;`,
};

const withConsumer: Setting = {
  before: `import type { Consumer } from "transactional-inbox";
declare const billing: Consumer<"payments">, accounting: Consumer<"payments">;`,
};

const untyped = /implicitly has an 'any/;
/** These name parts of the reader's own program, or of another runtime. */
const unknownNames: Setting = {
  untyped: /^Cannot find name|^No value exists in scope|implicitly has an 'any/,
};

const each = (setting: Setting, blocks: string): [string, Setting][] =>
  blocks.split(", ").map((block) => [block, setting]);

/** By page and number. */
export const settingsOf050: Readonly<Record<string, Setting>> = Object.fromEntries([
  ...each(ofRoutes, "handlers 1, handlers 2, handlers 3, transactions 1"),
  ...each(ofRoutes, "protection 0, protection 1, protection 2, protection 3"),
  ...each(wholeRoute, "brokers 1, brokers 2, brokers 3, brokers 4"),
  ...each(
    withConsumer,
    "consumer 1, consumer 2, http 1, pending 1, serverless 0, serverless 1, metrics 0, metrics 1",
  ),
  ...each({ untyped }, "README 0, transactions 0"),
  ...each(unknownNames, "console 1, drivers 7, lower-level 6, senders 0"),
  ["consumer 3", { before: payment }],
  [
    "outbox 1",
    { before: `${zod}\nconst Mail = z.object({ to: z.email(), text: z.string() }).partial().loose();` },
  ],
  // The compiler's stand-in for Vitest has only `test`.
  ["tutorial 1", { untyped: /^Module '"vitest"'/ }],
]);

/** By page and number, for the blocks that 0.6.0 added or changed. */
export const settingsOf060: Readonly<Record<string, Setting>> = {
  ...settingsOf050,
  "README 1": { untyped },
  "handlers 2": { before: "const rules = {", after: "};" },
  "handlers 4": ofRoutes,
  "http 1": { before: `${withConsumer.before}\ndeclare const server: import("node:http").Server;` },
};

/** The same for 0.7.0. */
export const settingsOf070: Readonly<Record<string, Setting>> = {
  ...settingsOf060,
  "handlers 2": {},
  "outbox 1": { before: "declare const client: pg.PoolClient, order: string, json: object;" },
  "outbox 2": {
    before: `import type { HandlerContext } from "transactional-inbox";
declare const outbox: HandlerContext["outbox"], invoice: string, json: object;`,
  },
  "vendors 0": { before: "declare const message: Message;" },
};

/** The same for 0.9.0. */
export const settingsOf090: Readonly<Record<string, Setting>> = {
  ...settingsOf070,
  "migration-tools 0": { untyped },
};

/** Next.js finds the reader's own files without their extension. */
const inNextJs: Setting = {
  untyped: /^Relative import paths need explicit file extensions|implicitly has an 'any/,
};

/** The same for 0.10.0. */
export const settingsOf0100: Readonly<Record<string, Setting>> = {
  ...settingsOf090,
  "existing-application 0": inNextJs,
  "existing-application 1": inNextJs,
  "existing-application 2": unknownNames,
  "existing-application 3": {
    before: `import type Stripe from "stripe";
import { byType, defineConsumer, ignored } from "transactional-inbox";
import { stripe } from "transactional-inbox/senders";
declare const findTeam: (customer: unknown) => Promise<unknown>, addCredits: (invoice: Stripe.Invoice) => Promise<void>;
defineConsumer({ name: "billing", pool, routes: { stripe: { webhook: stripe<Stripe.Event>({ secret }), handler: byType({`,
    after: '}, { others: "ignore" }) } } });',
  },
  "existing-application 4": {
    before: `import { detached } from "transactional-inbox/joined";
declare const flushUsage: () => void;
let timer: NodeJS.Timeout | undefined;`,
  },
  "lower-level 2": { before: "declare const refund: MessageHandler;" },
  "outbox 1": {
    before: `import type { Consumer } from "transactional-inbox";
declare const shop: Consumer, tx: pg.PoolClient, order: string, json: object;`,
  },
  "drivers 8": {
    before: `import { createTestKit } from "transactional-inbox/testing";
declare const prepare: () => Promise<void>;`,
  },
  "drivers 9": {
    before: `import { AsyncLocalStorage } from "node:async_hooks";
import { defineConsumer } from "transactional-inbox";
const currentTx = new AsyncLocalStorage<unknown>();
defineConsumer({ name: "billing", pool, routes: { orders: { handler() {} } },`,
    after: "});",
  },
  "resending 0": {
    before: `import { defineConsumer } from "transactional-inbox";
defineConsumer({ name: "shop", pool,`,
    after: "});",
  },
  "pubsub 1": wholeRoute,
};

/** The same for 0.11.0. */
export const settingsOf0110: Readonly<Record<string, Setting>> = {
  ...settingsOf0100,
  "existing-application 4": {
    before: `import { defineConsumer, sent } from "transactional-inbox";
declare const queue: { add(name: string | undefined, data: unknown, options: { jobId: string }): Promise<void> };
defineConsumer({ name: "billing", pool,`,
    after: "});",
  },
  "existing-application 5": settingsOf0100["existing-application 4"]!,
  "existing-application 6": {
    before: `import { afterCommit } from "transactional-inbox/joined";
declare const events: import("node:events").EventEmitter, invoice: object;`,
  },
  "existing-application 7": {
    before: `import { AsyncResource } from "node:async_hooks";
declare const queue: { add(job: () => Promise<void>): Promise<void> };
declare const addCredits: (invoice: object) => Promise<void>, invoice: object;`,
  },
};

/** Each has lines for two places of a program. */
export const notPrograms: readonly string[] = releasesFrom("02e4e385")
  .flatMap((commit) => [1, 2, 3, 4, 5, 6].map((i) => `${commit} drivers ${i}`))
  .concat(releasesFrom("c6d1c702", "c9d4734a").map((commit) => `${commit} drivers 7`))
  .concat(releasesFrom("a60baeff").flatMap((commit) => [`${commit} drivers 0`, `${commit} kafka 0`]));
