import assert from "node:assert/strict";
import test from "node:test";
import { PermanentError } from "../../src/errors.ts";
import { testOutbox } from "../support/outbox.ts";
import { refused } from "../../src/relay.ts";
import { inTransaction } from "../outbox/support.ts";
import { startRelay, until } from "../relay/support.ts";
import { testDesk } from "./desk.ts";
import { runHere } from "./in-process.ts";
import { TestRoute } from "../support/route.ts";
import { ownModule } from "./own-module.ts";

/** Escape sequences in 7 and 8 bits, a carriage return, DEL, a new line of Unicode, and a text that runs backwards. */
const steering = "\u001b]0;owned\u0007\u001b[31m\u009b31m\u202e\r\b\u007f\u0085\u2028";
const raw = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u2028-\u202e]/;
const hostile = (name: string): string => `${name}${steering}.`;

test("text from producers, handlers, destinations and people cannot steer the terminal, whatever a command prints", async (t) => {
  const desk = await testDesk(t);
  const { store, schema, env, pool, admin } = desk;
  const inbox = new TestRoute({ store, consumer: hostile("consumer"), retry: { maxAttempts: 1 } });
  const message = {
    tenant: hostile("tenant"),
    producer: hostile("producer"),
    key: hostile("key"),
    type: hostile("type"),
    payload: hostile("body"),
    headers: { [hostile("header")]: hostile("value") },
  };
  await inbox.process({ ...message, id: hostile("bad") }, () => {
    throw new PermanentError(`${hostile("error")}\nforged line`);
  });
  await inbox.accept({ ...message, id: hostile("later") });
  const outbox = testOutbox({ store, producer: hostile("producer") });
  const effect = { key: message.key, type: message.type, headers: message.headers, payload: message.payload };
  const destination = hostile("destination");
  await startRelay(
    t,
    desk,
    {
      [destination]: async () => refused(new Error(`${hostile("no")}\nforged line`)),
    },
    { producer: hostile("producer") },
  );
  await inTransaction(
    pool,
    async (client) => void (await outbox.send(client, { ...effect, id: hostile("effect"), destination })),
  );
  await until(
    () => admin.countQuarantine(),
    (open) => open === 2,
  );

  const module = ownModule(desk, { name: hostile("consumer"), outbox: { producer: hostile("producer") } });
  const check = async (args: readonly string[]): Promise<void> => {
    const ran = await runHere([...args, "--schema", schema, ...module], { env, terminal: true });
    const name = JSON.stringify(args);
    assert.doesNotMatch(ran.stdout, raw, name);
    assert.doesNotMatch(ran.stderr, raw, name);
    if (!args.includes("--payload")) assert.doesNotMatch(ran.stdout + ran.stderr, /^forged line/m, name);
    assert.match(ran.stdout + ran.stderr, /\\u001b|\\x1b/, `${name} shows nothing of what was sent`);
    if (args.includes("--json")) for (const line of ran.stdout.trim().split("\n")) JSON.parse(line);
  };
  const why = ["--why", hostile("why"), "--by", hostile("by")];
  const shown = [
    ["status"],
    ["waiting"],
    ["quarantine", "list"],
    ["quarantine", "list", "--groups"],
    ["quarantine", "show", "1"],
    ["quarantine", "show", "2"],
    ["quarantine", "retry", "--all", "--dry-run"],
    ["explain", hostile("bad")],
    ["explain", hostile("effect")],
  ];
  for (const args of [...shown, ...shown.map((args) => [...args, "--json"])]) await check(args);
  for (const args of [
    ["quarantine", "list", "--bodies"],
    ["quarantine", "show", "1", "--payload"],
    ["quarantine", "show", hostile("nothing")],
    ["quarantine", "retry", hostile("nothing"), ...why],
    ["quarantine", "repair", "1", "--id", hostile("repaired"), ...why],
    ["waiting", hostile("later"), "--retry-now"],
    ["explain", hostile("nothing")],
  ])
    await check(args);
  await desk.inbox("quarantine", "discard", "2", ...why);
  for (const args of [["decisions"], ["decisions", "--json"], ["quarantine", "show", "2"]]) await check(args);

  const list = await desk.inbox("quarantine", "list", "--status", "repaired", "--json");
  assert.equal((JSON.parse(list.stdout) as { messageId: string }).messageId, hostile("bad"));
  const piped = await desk.inbox("quarantine", "show", "1", "--payload", ...module);
  assert.equal(Buffer.from(piped.stdout, "latin1").toString(), hostile("body"));
});
