// The code blocks of the released documents. Each gets what its page takes for granted, before and behind its text.
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import ts from "typescript";
import { releasedPackage } from "../releases/build-release.ts";
import { releasesFrom, type Released } from "../releases/releases.ts";
import {
  notPrograms,
  settingsOf050,
  settingsOf060,
  settingsOf070,
  settingsOf090,
  settingsOf0100,
  settingsOf0110,
} from "./examples-of-050.ts";

/** A block as a program. It exports its variables as `declared`. */
export interface Example extends Setting {
  /** Such as `1416288 kafka 2`. */
  readonly name: string;
  readonly text: string;
  readonly program: string;
}

/** What a block needs around it, and what it must do. */
export interface Setting {
  readonly before?: string;
  readonly after?: string;
  readonly prints?: RegExp;
  /** How many messages it applies by itself. */
  readonly applies?: number;
  /** It is one file or fragment of a larger program, so it is only compiled. */
  readonly isPart?: boolean;
  /** What the compiler said of it in its own release, too. */
  readonly untyped?: RegExp;
}

const imports = (from: string, names: string): Record<string, string> =>
  Object.fromEntries(
    names.split(" ").map((name) => [name, `import { ${name} } from "transactional-inbox${from}";`]),
  );

/** A definition stands before those that it needs. */
const granted: Readonly<Record<string, string>> = {
  inbox: 'const inbox = createInbox({ store, consumer: "accounting" });',
  store: "const store = postgres(pool);",
  pool: "const pool = new pg.Pool({ connectionString });",
  connectionString: "const connectionString = process.env.DATABASE_URL!;",
  message: 'const message = { producer: "shop", id: "m1", payload: "{}" };',
  work: "const work = () => undefined;",
  secret: "const secret = process.env.WEBHOOK_SECRET!;",
  pg: 'import pg from "pg";',
  ...imports(
    "",
    "createInbox createOutbox postgres formats sql idempotent versions effectIdOf effectResults Message MessageHandler",
  ),
  ...imports("/http", "httpReceiver verifiedBy toNodeListener"),
  ...imports("/relay", "createRelay httpDestination inboxDestination"),
  ...imports("/console", "inboxConsole"),
};

const post = (headers: string, body: string): string =>
  `console.log((await receiver(new Request("http://127.0.0.1/", { method: "POST", headers: ${headers}, body: '${body}' }))).status);`;
const event =
  '{"id":"evt_1","type":"invoice.paid","invoice":"in_1","amount":5,"data":{"object":{"id":"in_1"}}}';
const stripe: Setting = {
  after: `import { createHmac } from "node:crypto";
const at = Math.floor(Date.now() / 1000), signature = createHmac("sha256", secret).update(at + '.${event}').digest("hex");
${post('{ "stripe-signature": `t=${at},v1=${signature}` }', event)}`,
  applies: 1,
};
const standardWebhook: Setting = {
  after: `const at = new Date();
${post(`{ "webhook-id": "1", "webhook-timestamp": String(Math.floor(+at / 1000)), "webhook-signature": webhook.sign("1", at, '${event}') }`, event)}`,
  applies: 1,
};
const paying: Setting = {
  after: "console.log(await pay(message), await pay(message));",
  prints: /^thank you not paid yet$/,
};
/** Two consumers get one message, and their handler is wrapped so that it runs once. */
const onlyOnce = (wrapped: string, applies: number): Setting => ({
  after: `let calls = 0;
const count = () => void calls++;
for (const consumer of ["one", "two"]) await createInbox({ store, consumer }).process(message, ${wrapped});
console.log(calls);`,
  prints: /^1$/,
  applies,
});
const keyed: Setting = {
  after: post(`{ "idempotency-key": '"k"', authorization: "Bearer t" }`, event).repeat(2),
  prints: /^201\n201$/,
  applies: 1,
};
const verifying = (before: string): Setting => ({
  before: `${before}\nconst receiver = httpReceiver({ inbox, identity: "stripe", handler() {},`,
  after: `});${post("{}", event)}`,
  applies: 1,
});
const joining = (before: string): Setting => ({ before, applies: 1, untyped: /implicitly has an? 'any/ });

const scheduledParts = `const handler = () => undefined, relay = createRelay({ store, destinations: { email() {} } });
await inbox.accept([message]);`;

const settings: Readonly<Record<string, Setting>> = {
  "nats 1": { after: "console.log(done);", prints: /^true$/ },
  "pending 1": { before: "const credit = () => sql`update account set balance = balance + 5`;", applies: 1 },
  "quarantine 2": {
    before: `import * as library from "transactional-inbox";
const failing = library.createInbox({ store: postgres(new pg.Pool({ connectionString })), consumer: "accounting" });
await failing.process({ ...message, id: "p-2" }, () => library.quarantine("no account"));`,
    prints: /^1 .*no account[^]*\n1\n[^]*state: '(pending|ready)'/,
  },
  "reconcile 0": { prints: /^missing s1\n1 0 1$/ },
  "replay 1": { prints: /^1 0\ndone 1 0$/, applies: 1 },
  "sqs 1": {
    after: `const body = '{"eventId":"e1","account":"a","amount":5}', eventSourceARN = "arn:aws:sqs:eu-central-1:1:payments";
const Records = ["1", "2"].map((messageId) => ({ messageId, body, eventSourceARN, attributes: {}, messageAttributes: {} }));
console.log(await handler({ Records }));`,
    prints: /batchItemFailures: \[\]/,
    applies: 1,
  },
  "http 0": stripe,

  "1416288 README 0": {
    after: `await onDelivery({ id: "1", body: '{"account":"a","amount":5}' });`.repeat(2),
    prints: /^applied\nduplicate$/,
  },
  "1416288 drivers 2": joining(
    'import { CompiledQuery, Kysely, PostgresDialect } from "kysely";\nconst db = new Kysely({ dialect: new PostgresDialect({ pool }) });',
  ),
  "1416288 drivers 3": joining(
    'import { sql } from "drizzle-orm";\nimport { drizzle } from "drizzle-orm/node-postgres";\nconst db = drizzle(pool);',
  ),
  "1416288 drivers 4": joining(
    'import connect from "knex";\nconst knex = connect({ client: "pg", connection: connectionString });',
  ),
  "1416288 http 1": verifying(
    "const mtlsProxy = { verified: (_: Headers) => true }, mySignature = { matches: (..._: unknown[]) => true };",
  ),
  "1416288 http 2": verifying("const stripe = { webhooks: { constructEvent: (..._: unknown[]) => ({}) } };"),
  "1416288 http 3": {
    ...keyed,
    before:
      'const userOf = async (_: unknown) => ({ organisation: "o", id: "u" }), insertPayment = async (..._: unknown[]) => ({});',
  },
  "1416288 http 4": {
    before:
      'const contentType = "text/xml", signed = async (text: string) => Buffer.from(text);\nconst receiver = httpReceiver({ inbox, identity: "as4", verify: false, handler() {},',
    after: "});",
  },
  "1416288 outbox 0": {
    before: 'const client = await pool.connect(), order = "o1";',
    after: "client.release();",
  },
  "1416288 outbox 1": { applies: 1 },
  "1416288 outbox 2": {
    before: "const url = process.env.EMAIL_URL!, ledgerStore = store, note = async (id: string) => id;",
  },
  "1416288 outbox 3": {
    after: "createRelay({ ...relay, store, destinations });",
    untyped: /^Type 'string \| undefined' is not assignable/,
  },
  "1416288 outbox 4": {
    before: "const order = message, reply = console.log;\nawait inbox.process(order, work);",
    prints: /^not paid yet$/,
  },
  "1416288 retention 0": { prints: /^restore 10 4$/ },
  "1416288 watching 0": {
    after: "await inbox.process(message, work);\nconsole.log(counts);",
    prints: /'applied' => 1/,
  },

  "4b8679f README 1": { prints: /^first delivery: applied, ack\nsecond delivery: duplicate, ack$/ },
  "4b8679f console 1": {
    before: 'import express from "express";\nconst app = express(), userOf = (_: unknown) => undefined;',
  },
  ...Object.fromEntries([1, 2, 3, 4, 5, 6].map((i) => [`4b8679f drivers ${i}`, { applies: 1 }])),
  // The generated client is not there for the compiler.
  "4b8679f drivers 0": { applies: 1, untyped: /'db' is|'order' does not exist/ },
  "4b8679f http 1": standardWebhook,
  "4b8679f http 2": keyed,
  "4b8679f many-schemas 0": {
    before: `import { migrate } from "transactional-inbox";
for (const schema of ["tenant_7", "tenant_8"]) await migrate(new pg.Pool({ connectionString }), { schema });`,
    prints: /^tenant 7: applied\ntenant 8: applied\ntenant 7: duplicate$/,
  },
  "4b8679f outbox 0": { after: 'await placeOrder("o1", "ann@example.com");' },
  "4b8679f outbox 2": { after: "await receive(message);", applies: 1 },
  "4b8679f outbox 4": { after: "createRelay({ ...relay, store, destinations });" },
  "4b8679f outbox 5": paying,
  "4b8679f retention 1": { prints: /^restore 10 4$/ },
  "4b8679f testing 1": { after: "console.log(cases.length);", prints: /^[1-9]/ },
  "4b8679f watching 0": { before: "const pino = () => console;" },
  "4b8679f watching 1": { before: "const notify = console.log;" },
  "4b8679f watching 5": {
    after: "await inbox.process(message, work);\nconsole.log(counts);",
    prints: /'applied' => 1/,
  },

  "a35947f0 adopting 0": onlyOnce("withOldTable(count)", 2),
  "a35947f0 adopting 1": onlyOnce("withOldConsumer(inbox, count)", 3),
  "a35947f0 adopting 2": {
    after: `let calls = 0;
const handler = withOldProducer(inbox, () => void calls++);
for (const producer of ["payments", "checkout"]) await inbox.process({ ...message, producer }, handler);
console.log(calls);`,
    prints: /^1$/,
    applies: 2,
  },
  "a35947f0 decoding 0": { before: 'process.env.REGISTRY_URL = "http://127.0.0.1:1";' },
  "a35947f0 handlers 4": {
    after: `await inbox.process({ ...message, type: "invoice.voided", key: "in_1" }, invoices);`,
    applies: 1,
  },
  "a35947f0 handlers 5": {
    after: "await inbox.process(message, (_, { tx }) => console.log(currentTx.getStore() === tx));",
    prints: /^true$/,
  },
  "a35947f0 handlers 6": {
    after:
      'cache.set("a", 1);\nawait inbox.process({ ...message, key: "a" }, close);\nconsole.log(cache.size);',
    prints: /^0$/,
    applies: 1,
  },
  "a35947f0 http 1": standardWebhook,
  "a35947f0 http 3": { ...stripe, after: stripe.after!.replace("await receiver(", "await POST(") },
  "a35947f0 outbox 2": { after: "await receive(message);", applies: 1 },
  "a35947f0 outbox 5": paying,

  "80943bf5 README 0": {
    prints: /^first delivery: applied, ack, balance 5\nsecond delivery: duplicate, ack, balance 5$/,
  },
  "80943bf5 decoding 1": {
    isPart: true,
    before: `import type { Admin } from "transactional-inbox";
declare const admin: Admin, entry: string, registry: { decode(body: Buffer): Promise<{ id: string; account: string }> };`,
  },
  "80943bf5 deploying 0": {
    isPart: true,
    before: `import { startService, type Source } from "transactional-inbox";
declare const receiver: ReturnType<typeof httpReceiver>, relay: ReturnType<typeof createRelay>, source: Source, handler: MessageHandler;`,
  },
  "80943bf5 http 1": {
    after: `const receiver = httpReceiver({ inbox, identity: "standard-webhooks", verify, handler() {} });\n${standardWebhook.after}`,
    applies: 1,
  },
  // An example of 4b8679f has left its message in the tenants' schemas.
  "80943bf5 many-schemas 0": {
    before: `for (const schema of ["tenant_7", "tenant_8"])
  await new pg.Pool({ connectionString }).query(\`delete from \${schema}.message\`);`,
    prints: /^tenant 7: applied\ntenant 8: applied\ntenant 7: duplicate$/,
  },
  "80943bf5 migration-tools 0": { isPart: true, untyped: /implicitly has an 'any/ },
  "80943bf5 tutorial 0": {
    after: `await prepare(pool);
await inbox.process({ ...message, payload: '{"account":"alice","amount":5}' }, handler);`,
    prints: /^alice has 5$/,
    applies: 1,
  },
  // The compiler's stand-in for Vitest has only `test`.
  "80943bf5 tutorial 2": { isPart: true, untyped: /^Module '"vitest"'/ },
  "80943bf5 tutorial 3": { isPart: true },

  "bdd1d3b9 drivers 7": {
    isPart: true,
    before: `declare const receiver: ReturnType<typeof httpReceiver>;
type Fetch = (request: Request) => Promise<Response>;
declare const Bun: { serve(options: { fetch: Fetch }): void }, Deno: { serve(fetch: Fetch): void };`,
  },
  "bdd1d3b9 drivers 8": {
    before: 'const amount = 5, account = "a";\nawait inbox.process(message, async (_, { tx }) => {',
    after: "});",
    applies: 1,
  },
  "bdd1d3b9 drivers 9": {
    isPart: true,
    before: "declare const prisma: any;",
    untyped: /implicitly has an 'any/,
  },
  "bdd1d3b9 handlers 6": {
    after: `cachedBalances.set("a", 0);
await inbox.process({ ...message, payload: '{"account":"a","amount":5}' }, deposit);
console.log(cachedBalances.size);`,
    prints: /^0$/,
    applies: 1,
  },
  "bdd1d3b9 migration-tools 0": { isPart: true, untyped: /implicitly has an 'any/ },
  "bdd1d3b9 outbox 0": { after: "await receive(message);", applies: 1 },
  "bdd1d3b9 outbox 6": {
    after: `for (const type of ["issued", "extended", "paid"])
  await receive({ ...message, id: type, type, payload: '{"invoice":"in_1","days":14}' });`,
    applies: 3,
  },
  // These need a mail server, Google's servers, or the secrets of a sender.
  ...Object.fromEntries(
    ["outbox 2", "pubsub 0", "pubsub 1", "pubsub 2", ...[1, 2, 3, 4, 5].map((i) => `senders ${i}`)].map(
      (block) => [`bdd1d3b9 ${block}`, { isPart: true }],
    ),
  ),
  "bdd1d3b9 senders 0": { isPart: true, before: "declare const handler: MessageHandler;" },
  "bdd1d3b9 serverless 0": {
    before: `import { runDue } from "transactional-inbox";
${scheduledParts}
const stripe = httpReceiver({ inbox: createInbox({ store, consumer: "billing" }), identity: "stripe", verify: false, handler });`,
    applies: 1,
  },
  "bdd1d3b9 serverless 1": {
    after: `await inbox.accept([{ ...message, payload: '{"account":"a","amount":5}' }]);
await scheduled({}, { getRemainingTimeInMillis: () => 60_000 });`,
    applies: 1,
  },
  "bdd1d3b9 serverless 2": { before: scheduledParts, applies: 1 },
  "bdd1d3b9 transactions 0": { untyped: /implicitly has an 'any/ },
};

/** Two alternatives that declare the same name, and use nothing of the package. */
const notAProgram = "1416288 drivers 5";

/** The TypeScript and JavaScript blocks of all releases. From 0.2.0 on, only those that a release added or changed. */
export function releasedExamples(): readonly Example[] {
  const examples = [...examplesOf("1416288"), ...examplesOf("4b8679f")];
  for (const commit of releasesFrom("a35947f0")) {
    const known = new Set(examples.map(({ text }) => text));
    examples.push(...examplesOf(commit).filter(({ text }) => !known.has(text)));
  }
  return examples;
}

/** From 0.5.0 on, the examples are modules that import each other, so they are only compiled. Later releases inherit an entry. */
const settingsOfModules: Partial<Record<Released, Readonly<Record<string, Setting>>>> = {
  "02e4e385": settingsOf050,
  "2f2d290d": settingsOf060,
  e3030e72: settingsOf070,
  c9d4734a: settingsOf090,
  a60baeff: settingsOf0100,
  d66cb5af: settingsOf0110,
};

function examplesOf(commit: Released): readonly Example[] {
  const folder = releasedPackage(commit);
  const ofModules = releasesFrom("1416288", commit)
    .map((release) => settingsOfModules[release])
    .findLast(Boolean);
  const pages = readdirSync(join(folder, "docs"), { recursive: ofModules !== undefined, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => `docs/${name}`);
  const all = ["README.md", ...pages].flatMap((page) =>
    [...readFileSync(join(folder, page), "utf8").matchAll(/^```(ts|js)\n([^]*?)^```/gm)].map(
      ([, language, text = ""], i): Example => {
        const block = `${basename(page, ".md")} ${i}`;
        const name = `${commit} ${block}`;
        const setting =
          ofModules !== undefined
            ? { isPart: true, ...ofModules[block] }
            : (settings[name] ?? settings[block] ?? {});
        const program = completed([setting.before, text, setting.after].join("\n"));
        return {
          ...(language === "js" && { untyped: /'unknown'|'string \| undefined'/ }),
          ...setting,
          name,
          text,
          program,
        };
      },
    ),
  );
  return all.filter(({ name }) => name !== notAProgram && !notPrograms.includes(name));
}

function completed(fragment: string): string {
  let code = fragment;
  for (const [name, definition] of Object.entries(granted)) {
    const { used, imported, variables } = namesIn(code);
    if (used.has(name) && !imported.has(name) && !variables.includes(name)) code = `${definition}\n${code}`;
  }
  return `${code}\nexport const declared = { ${namesIn(code).variables.join(", ")} };`;
}

function namesIn(code: string): { used: Set<string>; imported: Set<string>; variables: readonly string[] } {
  const [used, imported] = [new Set<string>(), new Set<string>()];
  const collect = (node: ts.Node, names: Set<string>): void => {
    if (ts.isIdentifier(node)) names.add(node.text);
    else if (ts.isPropertyAssignment(node)) collect(node.initializer, names);
    else if (ts.isPropertyAccessExpression(node)) collect(node.expression, names);
    else node.forEachChild((child) => collect(child, names));
  };
  const { statements } = ts.createSourceFile("example.ts", code, ts.ScriptTarget.Latest);
  for (const statement of statements) collect(statement, ts.isImportDeclaration(statement) ? imported : used);
  const declarations = statements
    .filter(ts.isVariableStatement)
    .flatMap((one) => one.declarationList.declarations);
  // Names that an example takes out of an object are its own, but the test does not close or use them.
  for (const { name } of declarations) if (ts.isObjectBindingPattern(name)) collect(name, imported);
  return {
    used,
    imported,
    variables: declarations.flatMap(({ name }) => (ts.isIdentifier(name) ? [name.text] : [])),
  };
}
