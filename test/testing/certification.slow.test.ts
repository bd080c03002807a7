import assert from "node:assert/strict";
import test from "node:test";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { certification } from "../../src/testing.ts";
import { right, wrong } from "./handlers.ts";
import { common, declaring, type Subject } from "./support.ts";

for (const [name, subject] of Object.entries(right)) {
  test(`a right handler passes: ${name}`, async () => {
    for (const { name: what, run } of certification({ ...(await common()), ...declaring(subject) }))
      await assert.doesNotReject(run, what);
  });
}

for (const [name, { found, says, ...subject }] of Object.entries(wrong)) {
  test(`a wrong handler is caught: it ${name}`, async () => {
    const cases = certification({ ...(await common()), ...declaring(subject) });
    const { run } = cases.find((one) => one.name.includes(found))!;
    await assert.rejects(run, says);
  });
}

const throwsText = (): never => {
  throw "no account";
};

const hopeless: readonly (readonly [name: string, handler: Subject["handler"], says: RegExp])[] = [
  ["throws a text", throwsText, /fails for the message "message-1": .*no account/],
  ["begins a transaction", (_, { tx }) => tx.query("begin"), /must not end its transaction/],
  ["changes nothing", () => undefined, /change no table/],
  ["needs another table", (_, { tx }) => tx.query("delete from nowhere"), /nowhere.*Create it in prepare/],
  ["never ends", () => new Promise(() => undefined), /took longer than 50 ms/],
];
for (const [name, handler, says] of hopeless) {
  test(`a certification says why it cannot judge a handler that ${name}`, async () => {
    const options = name === "never ends" ? { handlerTimeoutMs: 50 } : {};
    const [first] = certification({ ...(await common()), ...declaring({ handler, options }) });
    await assert.rejects(first!.run, says);
  });
}

test("a certification refuses an ORM that would change the application's own database", async (t) => {
  const given = await common();
  const own = new pg.Pool({ connectionString: given.url });
  t.after(() => own.end());
  const options = { orm: () => drizzle(own) };
  const [first] = certification({ ...given, ...declaring({ handler: () => undefined, options }) });
  await assert.rejects(first!.run, /could change your own\. Its function orm must use/);
});
