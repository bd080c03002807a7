import assert from "node:assert/strict";
import { test } from "node:test";
import * as current from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { importReleased } from "../releases/build-release.ts";
import { reinstall } from "../releases/old-schema.ts";
import { cases, genuine, type Case } from "./support.ts";

const released = (await importReleased("02e4e385", ["src/index.ts"])) as typeof current;
const { custom, json } = released.formats;
const textOf = (body: Uint8Array | string | null): string => Buffer.from(body ?? "").toString();
type Fields = Record<string, string | undefined>;

/** The formats that the guides of 0.5.0 give for each sender. */
const formerly: Readonly<Record<string, current.RouteDefinition["format"]>> = {
  stripe: "stripe",
  github: "github",
  shopify: "shopify",
  standardWebhooks: "standard-webhooks",
  twilio: custom(({ body }) => {
    const fields = Object.fromEntries(new URLSearchParams(textOf(body)));
    const [key, type] = [fields["MessageSid"], fields["MessageStatus"] ?? "received"];
    return { producer: "twilio", id: key && `${key}:${type}`, key, type, payload: JSON.stringify(fields) };
  }),
  sendgrid: custom(({ body }) =>
    (JSON.parse(textOf(body)) as Fields[]).map((event) => ({
      producer: "sendgrid",
      id: event["sg_event_id"],
      key: event["sg_message_id"],
      type: event["event"],
      payload: JSON.stringify(event),
    })),
  ),
  paddle: json({ producer: "paddle", idPath: "/event_id", typePath: "/event_type", keyPath: "/data/id" }),
  adyen: custom(({ body }) =>
    (
      JSON.parse(textOf(body)) as { notificationItems: { NotificationRequestItem: Fields }[] }
    ).notificationItems
      .map((one) => one.NotificationRequestItem)
      .map(
        ({
          eventCode,
          pspReference,
          originalReference,
          merchantAccountCode,
          merchantReference,
          amount,
          success,
        }) => ({
          producer: "adyen",
          id: `${eventCode}:${pspReference}:${success}`,
          key: originalReference || pspReference,
          type: eventCode,
          payload: JSON.stringify({
            pspReference,
            originalReference,
            merchantAccountCode,
            merchantReference,
            amount,
            success,
          }),
        }),
      ),
  ),
};

test("a route of 0.5.0 that moves to its sender applies nothing twice", async (t) => {
  const { options, closing, bookings, admin, pool } = await shop(t);
  const handler = async ({ producer, id, type, key }: current.Message, { tx }: current.RouteContext) =>
    void (await tx.query("insert into public.booking (entry) values ($1)", [
      [producer, id, type, key].join(" "),
    ]));
  const storeAfterMs = 600_000;
  const caseOf = (name: string): Case => cases[name as keyof typeof cases];
  await reinstall(pool, released);
  for (const [name, format] of Object.entries(formerly)) {
    const routes = { [name]: { webhook: { verify: false, storeAfterMs }, format, handler } } as const;
    const older = closing(released.defineConsumer({ ...options, routes }));
    assert.ok((await older.route(name).fetch(genuine(caseOf(name), 1))).ok, name);
    assert.equal((await bookings()).at(-1), caseOf(name).first);
    await older.close();
  }
  await current.migrate(pool);
  for (const name of Object.keys(formerly)) {
    const one = caseOf(name);
    const routes = { [name]: { webhook: one.make({ secret: one.secret, storeAfterMs }), handler } };
    const newer = closing(current.defineConsumer({ ...options, routes }));
    const before = (await bookings()).length;
    for (const event of [1, 2]) assert.ok((await newer.route(name).fetch(genuine(one, event))).ok, name);
    assert.deepEqual([(await bookings()).length - before, await admin.countQuarantine()], [1, 0], name);
    await newer.close();
  }
});
