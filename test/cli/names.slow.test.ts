import assert from "node:assert/strict";
import test from "node:test";
import type { Command } from "commander";
import { processIo } from "../../src/cli/io.ts";
import { createProgram } from "../../src/cli/program.ts";
import { createAdmin, sent, type MessageHandler } from "../../src/index.ts";
import { decider, order, releases } from "../history/using.ts";
import { project } from "./project.ts";

/** Options and arguments that name nothing which must exist: data, numbers, times, choices, files, addresses and new names. */
const notNames = new Set(
  `module config why by id messageId ids tenant key type text since from until state status outcome limit after atMost expected renew
   payload idFrom decidedBefore duration role maxLineBytes maxFileBytes drain host metrics alert timeLimit every health port rebuildAs
   projection compensate effects kafka kafkaGroup handlerVersion lanes rate allowMissing file query queryFile sentDatabase format column
   fingerprint margin sqs pubsub jetstream rabbitmq rabbitmqVhost brokerRetention logRetention longestOutage maxRewind maxRedrive
   producerRetry outboxReplay partnerRetry restore producerRestore plannedReplay requestTolerance window files identity idPath idHeader
   idRule keyPath typePath timePath tenantPath keyHeader typeHeader timeHeader tenantHeader decoder except messages ignore result`.split(
    /\s+/,
  ),
);

/** A file to read, a schema to create, or the producer that new messages get. */
const notNamesIn = [
  "run source",
  "replay run source",
  "migrate schema",
  "identify producer",
  "quarantine try producer",
  "quarantine repair producer",
];

const decide = "consumer destination route code group producer";

/** Each row has a command, what else it needs, and the names that it takes. `?` stands for the name, where it is not a plain option. */
const rows: readonly (readonly [command: string, rest: string, names: string])[] = [
  ["run", "SHOP --source LIST", "route"],
  ["run", "SHOP", ""],
  ["relay", "--module SHOP --once", ""],
  ...["pause", "resume"].flatMap((verb) => [
    [verb, "? --why x", "consumer"] as const,
    [verb, "--why x", "route destination"] as const,
  ]),
  ...["status", "doctor", "decisions", "retention clean"].map((command) => [command, "", ""] as const),
  ["console", "SHOP", ""],
  ["explain", "--key k", "consumer destination producer"],
  ["waiting", "", "consumer destination route producer code"],
  ["waiting", "--retry-now", "consumer destination route producer code"],
  ["waiting", "--give-up --at-most 9 --why x", "consumer route producer code"],
  ["history list", "", "consumer route destination producer"],
  ["history apply", "--module SHOP --at-most 9 --why x", "route"],
  ["history resend", "--at-most 9 --why x", "destination"],
  ["history resend", "--destination email --at-most 9 --why x", "consumer producer"],
  ["quarantine list", "", decide],
  ["quarantine show", "1", ""],
  ["quarantine try", "1 SHOP", ""],
  ["quarantine retry", "--expected 0 --why x", decide],
  ["quarantine discard", "--expected 0 --why x", decide],
  ["quarantine repair", "--module SHOP --id-from header:id --why x", "group"],
  ["quarantine repair", "--module SHOP --id-from header:id --group g --why x", "route"],
  ["quarantine settle", "1 --arrived --why x", ""],
  ["quarantine purge", "--decided-before 1d --why x", "consumer destination"],
  ["cancel", "--at-most 9 --why x", "destination"],
  ["cancel", "--module SHOP --at-most 9 --why x", "destination"],
  ["cancel", "--destination email --at-most 9 --why x", "producer code"],
  ["replay run", "--module SHOP --compensate fix --history --dry-run", "of appliedBy route"],
  ["replay run", "--module SHOP --rebuild-as view --dry-run", "stored"],
  ["replay list", "", "consumer"],
  ["replay retire", "? --successor shop --why x", "consumer"],
  ["replay retire", "shop --why x", "successor"],
  ["reconcile", "--producer shop --file LIST", "consumer"],
  ["reconcile", "--module SHOP --file LIST", "producer route"],
  ["reconcile", "--consumer shop", "otherConsumer"],
  ["reconcile", "--consumer shop --other-consumer shop", "otherSchema"],
  ["schedule end", "? --why x", "route"],
  ["schedule end", "orders --why x", "consumer"],
  ["rekey", "--why x", "consumer"],
  ["retention plan", "--restore 1d", ""],
  ["retention set", "9d --why x", "consumer"],
  ["retention set", "40d --consumer shop --why x", "producer"],
  ["retention retire", "--why x", "consumer"],
  ["retention retire", "? --consumer shop --why x", "source"],
  ["retention retire", "? --consumer shop --dry-run", "source"],
  ["erase", "--text ann --at-most 9 --why x", "consumer"],
  ["erase", "a --producer shop --why x", "consumer"],
  ["erase", "a --consumer shop --why x", "producer"],
  ["erase", "a --module SHOP --producer shop --why x", "route"],
  ["erase", "a --consumer shop --producer shop --effect ?/1 --why x", "effect"],
  ["identify", "LIST --module SHOP", "route"],
  ["certify", "SHOP", "route"],
];

function* leaves(command: Command, path = ""): Generator<readonly [string, Command]> {
  if (command.commands.length === 0) yield [path, command];
  for (const inner of command.commands) yield* leaves(inner, `${path} ${inner.name()}`.trim());
}

const declared = (more = ""): string => `defineConsumer({ name: "shop", pool, ${more}
  routes: { orders: { history: "30d", format: formats.json({ producer: "till", idPath: "/id" }), handler() {} } },
  destinations: { email: { deliver: async () => sent() } } })`;

test("each name that a command takes has a row", () => {
  for (const [path, { options, registeredArguments }] of leaves(createProgram(processIo((text) => text)))) {
    const own = rows.filter(([command]) => command === path);
    const fields = [
      ...options.filter(({ required }) => required).map((option) => option.attributeName()),
      ...registeredArguments.map((argument) => argument.name()),
    ];
    for (const field of fields.filter((one) => !notNames.has(one) && !notNamesIn.includes(`${path} ${one}`)))
      assert.ok(
        own.some(([, , names]) => field === "schema" || names.split(" ").includes(field)),
        `inbox ${path} has no row for ${field}`,
      );
  }
});

test("every command refuses every unknown name, and records nothing", async (t) => {
  const { open, url, admin } = await releases(t);
  const destinations = { email: { history: "30d", deliver: async () => sent() } };
  const shop = open({ orders: { history: "30d", handler() {} } }, { destinations });
  await shop.route("orders").process(order("a"));
  await shop.runDue({ timeLimitMs: 10_000 });
  const { inbox, module, file } = project(t, url);
  const [path, list] = [module("shop", declared()), file("sent.txt", "a\n")];
  for (const [command, rest, names] of rows) {
    const line = `${command} ${rest}`.trim().replace("SHOP", path).replace("LIST", list);
    for (const name of names.split(" ").filter(Boolean)) {
      const flag = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      // These fail when they look for the thing itself.
      const isLookedUp =
        name === "source" || name === "otherSchema" || (command === "erase" && name === "producer");
      const said = await inbox(
        isLookedUp ? 1 : 2,
        line.includes("?") ? line.replace("?", "typo") : `${line} --${flag} typo`,
      );
      assert.match(
        said,
        isLookedUp ? /typo|"a"/ : /"typo".* is known here|--route with one of/,
        `${line}: ${name}`,
      );
    }
    if (!["identify", "certify"].includes(command) && names === "")
      await inbox(line.includes(path) ? 2 : 1, `${line} --schema typo`);
  }
  assert.match(await inbox(2, "waiting --retry-now --schema inbox,tenat_*"), /No schema like tenat_\*/);
  await inbox(0, "migrate --schema inbox,tenant_*");
  assert.deepEqual(await admin.decisions(), []);
});

test("a name is known before its first use if the module declares it, and then through its pause", async (t) => {
  const { url, open } = await releases(t);
  const { inbox, module } = project(t, url);
  const shop = `--module ${module("shop", declared())}`;
  await inbox(2, "waiting --destination email");
  await inbox(0, `cancel --destination email --at-most 9 --why x ${shop}`);
  await inbox(0, `waiting --producer till --code late ${shop}`);
  for (const part of ["--destination email", "--route orders", "shop"]) {
    await inbox(0, `pause ${part} --why x ${shop}`);
    for (const _ of [1, 2]) await inbox(0, `resume ${part} --why x`);
  }
  const admin = createAdmin({ store: await open({ orders: { handler() {} } }, { name: "new" }).store() });
  await assert.rejects(admin.pause("newt", decider), { code: "invalid-option" });
  assert.equal(await admin.pause("new", decider), true);
});

test("a name is known through sent effects, old ids and former names, although nothing matches", async (t) => {
  const { url, open, pool } = await releases(t);
  const destinations = { email: { deliver: async () => sent() } };
  const routes = { orders: { formerNames: ["purchases"], handler() {} } };
  const shop = open(routes, { destinations, formerConsumer: "store" });
  await shop.route("orders").process(order("a", { producer: "bank" }));
  const tx = await pool.connect();
  await tx.query("begin");
  await shop.outbox.send(tx, { destination: "email", id: "1", json: {} });
  await tx.query("commit").finally(() => tx.release());
  assert.equal((await shop.runDue({ timeLimitMs: 10_000 })).effects.sent, 1);
  await shop.close();
  await pool.query("delete from inbox.worker; delete from inbox.tally; delete from inbox.attempt");
  const { inbox } = project(t, url);
  await inbox(0, "cancel --destination email --producer shop --at-most 9 --why x");
  for (const name of ["--consumer store", "--route purchases", "--producer bank"])
    await inbox(0, `waiting --retry-now ${name}`);
});

test("with many schemas, a name that one tenant knows holds for all, and any other is refused", async (t) => {
  const { url, open } = await releases(t, ["a", "b"]);
  const schema = ({ tenant }: { readonly tenant: string }): string => `tenant_${tenant}`;
  const shop = open({ orders: { handler() {} } }, { schema, schemas: "tenant_*" });
  await shop.route("orders").process(order("1", { tenant: "b", producer: "bank" }));
  const { inbox } = project(t, url);
  for (const schemas of ["tenant_*", "tenant_a", "inbox", "tenant_a,tenant_b"]) {
    await inbox(0, `waiting --retry-now --consumer shop --route orders --producer bank --schema ${schemas}`);
    await inbox(0, `waiting --retry-now --tenant b --schema ${schemas}`);
    for (const name of ["--consumer", "--route", "--producer", "--destination"])
      assert.match(await inbox(2, `waiting --retry-now ${name} typo --schema ${schemas}`), /is known here/);
  }
});

const changes = [
  "cancel --destination email --at-most 9 --why x",
  "history resend --destination email --at-most 9 --why x",
  "waiting --give-up --at-most 9 --why x",
  "waiting --retry-now",
  "quarantine retry --expected 0 --why x",
  "quarantine discard --dry-run",
];

test("a change refuses a type or a tenant that is one slip from a stored one, and no other", async (t) => {
  const { url, open, admin } = await releases(t);
  const destinations = { email: { history: "30d", deliver: async () => sent() } };
  const shop = open({ orders: { history: "30d", handler() {} } }, { destinations });
  await shop.route("orders").process(order("a", { tenant: "shop-de1", type: "order.created" }));
  await shop.runDue({ timeLimitMs: 10_000 });
  const { inbox } = project(t, url);
  for (const line of changes) {
    for (const type of ["order.craeted", "order.creted", "Order.Created"])
      assert.match(
        await inbox(2, `${line} --type ${type}`),
        /is known here\. Did you mean "order\.created"\?/,
      );
    assert.match(
      await inbox(2, `${line} --tenant shopde1`),
      /"shopde1" is known here\. Did you mean "shop-de1"/,
    );
  }
  assert.deepEqual(await admin.decisions(), []);
  await inbox(0, `${changes[1]} --key k --id a`);
  for (const line of changes)
    for (const filter of ["order.created --tenant shop-de1", "order.updated --tenant shop-dk1"])
      await inbox(0, `${line} --type ${filter}`);
  await inbox(0, `${changes[0]} --tenant shop-de12`);
  assert.match(await inbox(3, "waiting --type order.craeted"), /Did you mean "order\.created"/);
});

test("a change ends with 0 if nothing waits and no history is kept", async (t) => {
  const { url, open } = await releases(t);
  const handler: MessageHandler = ({ type }, { outbox }) =>
    void outbox.send({ destination: "email", type, json: {} });
  const shop = open({ orders: { handler } }, { destinations: { email: { deliver: async () => sent() } } });
  await shop.route("orders").process(order("a", { type: "paid" }));
  await shop.runDue({ timeLimitMs: 10_000 });
  const { inbox } = project(t, url);
  assert.match(await inbox(0, `${changes[0]} --type paid`), /0 waiting effects match/);
  for (const line of changes.filter((one) => !one.startsWith("history")))
    await inbox(0, `${line} --type paid --tenant quiet`);
  for (const line of [`${changes[2]} later`, `${changes[4]} --message-id later`]) await inbox(0, line);
});

test("a type is known through an earlier cancellation, a bundle or byType", async (t) => {
  const { url, open, pool } = await releases(t);
  const handler: MessageHandler = ({ type }, { outbox }) => {
    for (let n = 0; n < (type === "reminders" ? 40 : 1); n++)
      outbox.send({ destination: "email", type, json: {} });
  };
  const shop = open({ orders: { handler } }, { destinations: { email: { deliver: async () => sent() } } });
  await shop.route("orders").process(order("a", { type: "reminder" }));
  const { inbox, module } = project(t, url);
  assert.match(await inbox(0, `${changes[0]} --type reminder`), /Cancelled: 1/);
  await pool.query("delete from inbox.waiting");
  await shop.route("orders").process(order("b", { type: "reminders" }));
  for (const filter of ["--type reminder", "--type reminders --state behind"])
    assert.match(await inbox(0, `${changes[0]} ${filter}`), /0 waiting effects match/);
  await inbox(2, `${changes[0]} --type remindres`);
  const routes = "routes: { orders: { handler: byType({ refund() {}, refunds() {} }, { others() {} }) } }";
  const line = `${changes[2]} --module ${module("shop", `defineConsumer({ name: "shop", pool, ${routes} })`)}`;
  await inbox(0, `${line} --type refund`);
  assert.match(await inbox(2, `${line} --type refnud`), /Did you mean "refund"/);
});
