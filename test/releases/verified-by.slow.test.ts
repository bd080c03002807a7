import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { verifiedBy } from "../../src/http.ts";
import { importReleased } from "./build-release.ts";
import type { Released } from "./restore-dump.ts";

const ofRelease = async (commit: string): Promise<typeof verifiedBy> =>
  (
    (await importReleased(commit as Released, ["src/brokers/http/verified-by.ts"])) as {
      verifiedBy: typeof verifiedBy;
    }
  ).verifiedBy;

const bases = [
  {},
  { id: "p1" },
  { eventId: "p1", cents: 5 },
  { order: "7", cents: 5 },
  { id: 7, type: "paid" },
];
const verdicts = [
  ...["paid", "failed", "rejected", "error", 401].map((status) => ({ status })),
  ...[{}, { success: false }, { valid: false }, { ok: true }, { authorized: false }, { result: "refused" }],
  ...[{ error: "wrong" }, { error: "Bad signature" }, { errors: [] }, { verification_status: "FAILURE" }],
];
const objects = bases.flatMap((base) => verdicts.map((verdict) => ({ ...base, ...verdict })));

const encodings: readonly ((event: object) => string)[] = [
  (event) => JSON.stringify(event),
  (event) => JSON.stringify([event]),
  (event) => JSON.stringify({ id: "e9", data: event }),
  (event) => JSON.stringify({ signedPayload: Buffer.from(JSON.stringify(event)).toString("base64url") }),
  (event) => `${Buffer.from(JSON.stringify(event)).toString("base64url")}.signature`,
  (event) => new URLSearchParams(event as Record<string, string>).toString(),
];

class Verdict {
  get signaturePassed(): boolean {
    return false;
  }
}

const fail = (): never => assert.fail("The signature is wrong.");

/** What a check does with the body that was sent, and then with any other. */
const checks: Readonly<Record<string, (event: object, text: string, isSent: boolean) => unknown>> = {
  "always the object": (event) => event,
  "always a list": (event) => [Promise.resolve(event)],
  "always a response": (event) => Response.json(event),
  "the body with the object's fields": (event, text) => ({ ...(JSON.parse(text) as object), ...event }),
  "the object, or throws": (event, _, isSent) => (isSent ? event : fail()),
  "the body, or throws": (_, text, isSent) => (isSent ? (JSON.parse(text) as unknown) : fail()),
  "the object, or false": (event, _, isSent) => isSent && event,
  "the object, or a verdict": (event, _, isSent) => (isSent ? event : { valid: false }),
  "the object, or a response": (event, _, isSent) => (isSent ? event : Response.json({ ok: false })),
  "the object, if the body has all its fields": (event, text) =>
    Object.keys(event).every((name) => text.includes(name)) ? event : fail(),
  "a class with a getter": () => new Verdict(),
};

test("verifiedBy lets a request in if and only if both 0.4.0 and 0.5.0 do", async (t) => {
  t.mock.method(process, "emitWarning", () => {});
  const all = [await ofRelease("bdd1d3b9"), await ofRelease("02e4e385"), verifiedBy];
  const seen = new Set<string>();
  for (const event of objects)
    for (const sent of encodings.map((encode) => encode(event)))
      for (const [name, check] of Object.entries(checks)) {
        const request = { headers: new Headers(), body: Buffer.from(sent) };
        const [older, newer, now] = await Promise.all(
          all.map((made) =>
            made(({ body }) => {
              const text = Buffer.from(body).toString();
              return check(event, text, text === sent);
            })(request),
          ),
        );
        assert.equal(now, older && newer, inspect({ name, event, sent, older, newer }));
        seen.add(`${older} ${newer}`);
      }
  assert.equal(seen.size, 4, "The releases must agree and differ in every way.");
});
