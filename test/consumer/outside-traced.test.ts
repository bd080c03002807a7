import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import type pg from "pg";
import { ignore } from "../../src/errors.ts";
import { defineConsumer } from "../../src/index.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { message, shop } from "./support.ts";

const write = "insert into public.booking (entry) values ('outside')";

/** A copy of pg that the inbox has not seen. */
function freshPg(): typeof pg {
  const require = createRequire(import.meta.url);
  for (const path of Object.keys(require.cache))
    if (/node_modules.pg(?:-pool)?[\\/]/.test(path)) delete require.cache[path];
  return require("pg") as typeof pg;
}

/** Wraps the two methods that OpenTelemetry and Sentry wrap. Returns the texts that the wrapper has seen. */
function trace({ Client, Pool }: typeof pg): readonly string[] {
  const texts: string[] = [];
  const methods = [
    [Client.prototype, "query"],
    [Object.getPrototypeOf(Pool.prototype) as object, "connect"],
  ] as const;
  for (const [owner, name] of methods) {
    const method = Reflect.get(owner, name) as () => unknown;
    Reflect.set(owner, name, function (this: unknown, ...args: (string | { text?: string })[]) {
      if (name === "query") texts.push(typeof args[0] === "string" ? args[0] : (args[0]?.text ?? ""));
      const result: unknown = Reflect.apply(method, this, args);
      return result instanceof Promise ? result.then((value: unknown) => value) : result;
    });
  }
  return texts;
}

for (const when of ["before", "after"])
  test(`a tracer that wraps pg ${when} the inbox sees each statement, and writes are still refused`, async (t) => {
    const { options, closing, url, bookings } = await shop(t);
    const driver = freshPg();
    // `end` resolves before the sockets have closed, so the drop of the database may still reach one.
    const connect = (): pg.Pool => new driver.Pool({ connectionString: url }).on("error", ignore);
    const app = connect();
    onTestEnd(t, () => app.end());
    const early = when === "before" ? trace(driver) : undefined;
    const route = closing(
      defineConsumer({
        ...options,
        pool: connect,
        routes: {
          a: {
            async handler({ id }, { tx }) {
              if (id === "pool") await app.query(write);
              if (id === "client") await inTransaction(app, (client) => client.query(write));
              await tx.query(`insert into public.booking (entry) values ('${id}')`);
            },
          },
        },
      }),
    ).route("a");
    await route.process(message("first"));
    const texts = early ?? trace(driver);
    const outcomes: string[] = [];
    for (const id of ["pool", "client", "traced"]) outcomes.push((await route.process(message(id))).outcome);
    const seen = texts.length;
    await app.query(write);
    assert.deepEqual(outcomes, ["rejected", "rejected", "applied"]);
    assert.deepEqual(await bookings(), ["first", "traced", "outside"]);
    assert.equal(texts.slice(seen).filter((text) => text === write).length, 1);
    assert.equal(texts.filter((text) => text.includes("'traced'")).length, 1);
  });
