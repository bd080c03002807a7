import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { errorHider } from "../../src/message/hide-in-errors.ts";

const hide = (json: unknown, error: unknown, headers = {}) =>
  errorHider([{ headers, payload: Buffer.from(JSON.stringify(json)) }], {
    redact: ["/hidden", "/lines/*/iban"],
    redactHeaders: ["X-Pin"],
  })({ error }).error;

test("hidden values are masked in their usual spellings, and short ones leave the error readable", () => {
  for (const [hidden, text, expected] of [
    ["de0212030000", "no account DE0212030000x", "no account ***x"],
    ["ann@example.com", "GET /u?q=ann%40example.com", "GET /u?q=***"],
    ['Ann "A" Lee', String.raw`{"n":"Ann \"A\" Lee"}`, '{"n":"***"}'],
    [{ number: 4111111111, cvc: "123" }, "4111111111, 123 in row 51234", "***, *** in row 51234"],
    [["Lee", "Leeds Road"], "Lee of Leeds Road, Leeds", "*** of ***, Leeds"],
    [1, 'HTTP 401 after 1 try: "1"', 'HTTP 401 after 1 try: "***"'],
    ["DE", "DELETE of DE failed: Key (land)=(DE)", "DELETE of DE failed: Key (land)=(***)"],
    ["a.c", "abc a.c", "abc ***"],
    [[true, null, "", " "], "true or null", "true or null"],
  ] as const)
    assert.equal(hide({ hidden, shown: "failed" }, text), expected);
  assert.equal(hide({ lines: [{ iban: "one", sku: "two" }] }, "one two"), "*** two");
});

test("the values of secret headers are masked, also without their scheme", () => {
  const headers = { Authorization: "Bearer abcd", "x-pin": "7788", "x-shop": "north" };
  assert.equal(hide({}, "abcd, 7788 of north", headers), "***, *** of north");
});

test("an error keeps its class and code, and the payload that it refers to keeps its values", () => {
  const payload = { hidden: "23505" };
  const inner = Object.assign(new RangeError("bad 23505"), { code: "23505", params: [payload] });
  const error = new AggregateError([inner], "all 23505", { cause: new DOMException("23505") });
  Object.assign(inner, { outer: error });
  assert.equal(hide(payload, error), error);
  assert.deepEqual([inner.code, payload.hidden], ["23505", "23505"]);
  assert.doesNotMatch(inspect(error, { depth: 9 }).replaceAll("code: '23505'", ""), /23505/);
});

test("frozen errors and getters that throw reveal nothing", () => {
  const throwing = Object.defineProperty(new Error("a secret"), "more", { get: () => assert.fail() });
  for (const error of [Object.freeze(new Error("a secret")), throwing, { message: "a secret" }])
    assert.equal((hide({ hidden: "secret" }, error) as Error).message, "a ***");
});
