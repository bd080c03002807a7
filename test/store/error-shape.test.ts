import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { echoPattern, hideEcho } from "../../src/message/hide-echo.ts";
import { pointerTree } from "../../src/message/json-pointer.ts";
import { errorShape, withoutCodes } from "../../src/store/error-shape.ts";

const shapeOf = (error: string): string => errorShape("handler-failed", error).shape;

test("what differs from message to message is masked, what tells the cause is kept", () => {
  const table: readonly (readonly [string, string])[] = [
    ["no account 4711", "no account <n>"],
    ["Error: can't find order 'A-17' for buyer 'x y'", "Error: can't find order '…' for buyer '…'"],
    ['item "total" is 12.50, not -3', 'item "…" is <n>, not <n>'],
    ['column "total" of relation "payments" is "x"', 'column "total" of relation "payments" is "…"'],
    ["payment 6fa459ea-ee8a-3ca4-894e-db77e160355e refused", "payment <uuid> refused"],
    ["charge ch_3MtwBwLkdIwHu7ix28a3tqPa is gone", "charge <id> is gone"],
    ["Key (email)=(a@b.example) already exists", "Key (email)=(…) already exists"],
    ["mail to jane.doe@shop.example bounced", "mail to <address> bounced"],
    ["ids 1, 2, 3 are unknown", "ids <n>, … are unknown"],
    ["connect ECONNREFUSED 10.0.0.7:5432", "connect ECONNREFUSED <n>"],
    [
      'invalid input syntax for type bigint: "x5" (22P02)',
      'invalid input syntax for type bigint: "…" (22P02)',
    ],
    ['column "balance" does not exist (42703)', 'column "balance" does not exist (42703)'],
    ["byte 17 is not UTF-8", "byte <n> is not UTF-8"],
    ["took 0x1F\n   too long", "took <n> too long"],
  ];
  for (const [error, shape] of table) assert.equal(shapeOf(error), shape);
});

test("status and error codes stay readable, and the data beside them does not", () => {
  const table: readonly (readonly [string, string?])[] = [
    ["550 no such mailbox"],
    ["550 5.1.1 no mailbox jane@shop.example", "550 5.1.1 no mailbox <address>"],
    [
      "Message failed: 552-5.2.2 over quota by 1200 bytes",
      "Message failed: 552-5.2.2 over quota by <n> bytes",
    ],
    ["Invalid login: 535 Authentication failed"],
    ["HTTP 503"],
    ["HTTP 404: no order 4711", "HTTP 404: no order <n>"],
    ["HTTP/1.1 502 Bad Gateway"],
    ["AxiosError: Request failed with status code 429"],
    ["The chat answered 500."],
    ["Not found (404)"],
    ["error code 21211 for +4915112345678", "error code 21211 for <n>"],
    ["returned with reason code AC04"],
    ["SQLSTATE[23505] for 17", "SQLSTATE[23505] for <n>"],
    ["Raw query failed. Code: `42P01`."],
    ["No record was found (P2025)"],
    ["ORA-00001: unique constraint violated"],
    ["Stream closed (ERR_HTTP2_STREAM_ERROR)"],
    ["14 UNAVAILABLE: no connection"],
  ];
  for (const [error, shape = error] of table) assert.equal(shapeOf(error), shape);
});

test("a number that only looks like a code is masked", () => {
  for (const error of [
    "no account 550",
    "450 EUR is too much",
    "4111 1111 1111 1111 was declined",
    "Invalid address: 450 Main Street",
    "unknown zip code 90210",
    "wrong security code 512",
    "verification code: 4821",
    "error code 4111 1111 1111 1111",
    "status 4915112345678",
    "no customer (4711)",
    'no item "HTTP 404"',
  ])
    assert.doesNotMatch(shapeOf(error), /\d/, error);
});

test("a code does not change the group that earlier releases gave an error", () => {
  const group = hash("sha256", "c\n<n> no such mailbox", "hex").slice(0, 16);
  assert.equal(errorShape("c", "550 no such mailbox").group, group);
  assert.equal(withoutCodes(shapeOf("HTTP 404: byte 7 is not UTF-8")), "HTTP <n>: byte <n> is not UTF-8");
});

test("one cause is one group, whatever ids and numbers stand in it", async () => {
  const value = fc.oneof(
    fc.integer().map(String),
    fc.double({ noNaN: true, noDefaultInfinity: true, min: -1e6, max: 1e6 }).map((n) => n.toFixed(3)),
  );
  const quoted = fc.string().map((text) => text.replace(/["\n\r\u2028\u2029]/g, ""));
  await fc.assert(
    fc.property(value, value, fc.uuid(), fc.uuid(), quoted, quoted, (a, b, u, v, s, t) => {
      const text = (n: string, id: string, q: string): string => `order ${n} of ${id}: no item "${q}" here`;
      assert.deepEqual(errorShape("c", text(a, u, s)), errorShape("c", text(b, v, t)));
    }),
  );
});

test("an error in JSON shows its reasons, and nothing else of the JSON", () => {
  const table: readonly (readonly [string, string])[] = [
    ['HTTP 422: {"error":"no template 17"}', 'HTTP 422: {"error":"no template …"}'],
    [
      'HTTP 402: {\n  "error": {"message": "No such customer: \'Jane\'", "code": "missing", "card": {"type": "visa"}}\n}',
      `HTTP 402: {"error":{"code":"missing","message":"No such customer: …"}}`,
    ],
    ['HTTP 400: {"title":"Bad","detail":"no \\"Jane\\"","instance":"/a"}', 'HTTP 400: {"detail":"no …"}'],
    [
      'HTTP 400: {"errors":[{"message":"bad a@b.example","field":"to"},{"message":"bad c@d.example"}]}',
      'HTTP 400: {"errors":[{"message":"bad …"}]}',
    ],
    [
      'HTTP 422: {"errors":{"email":["is invalid"],"line1":["is Main Street"]}}',
      'HTTP 422: {"errors":{"email":["is invalid"]}}',
    ],
    ['HTTP 422: "the recipient has unsubscribed"', 'HTTP 422: "the recipient has unsubscribed"'],
    ['HTTP 422: {"message":"too late","request":{"name":"Jane D', 'HTTP 422: {"message":"too late"}'],
    [
      'Error: 400 Bad Request - {"message":"no"} (try 2)',
      'Error: 400 Bad Request - {"message":"no"} (try <n>)',
    ],
    ['ZodError: [\n {"code": "too_big", "path": ["a"]}\n]', 'ZodError: [{"code":"too_big"}]'],
    ['HTTP 409: {"title":"Out of stock","status":409}', 'HTTP 409: {"title":"Out of stock"}'],
    ['The bank said {"error":"closed","title":"Socks"}', 'The bank said {"error":"closed"}'],
  ];
  for (const [error, shape] of table) {
    assert.equal(shapeOf(error), shape);
    assert.equal(withoutCodes(shape), shape.replace(/4\d\d/, "<n>"));
  }
});

test("JSON without a reason keeps the group that earlier releases gave it", () => {
  for (const [error, shape] of [
    ['Cannot ship {"title":"Blue socks","type":"gift"}', 'Cannot ship {"…":"…","…":"…"}'],
    ['No stock for order 457: {"title":"Blue socks"}', 'No stock for order <n>: {"…":"…"}'],
    ['HTTP 409: {"order":{"description":"Blue socks"}}', 'HTTP <n>: {"…":{"…":"…"}}'],
    ['HTTP 500: {"error" is not JSON}', 'HTTP <n>: {"…" is not JSON}'],
  ])
    assert.equal(errorShape("c", error!).group, hash("sha256", `c\n${shape}`, "hex").slice(0, 16));
});

test("each reason in JSON is one group, whatever stands beside it and wherever the response is cut", async () => {
  const groupOf = (error: string, rest: unknown): string =>
    errorShape("c", `HTTP 422: ${JSON.stringify({ error, rest }).slice(0, 500)}`).group;
  assert.notEqual(groupOf("unsubscribed", 1), groupOf("no template", 1));
  const long = fc.array(fc.jsonValue(), { maxLength: 60, size: "max" });
  await fc.assert(fc.property(long, (rest) => groupOf("unsubscribed", rest) === groupOf("unsubscribed", 1)));
});

test("values that a reason has without quotes do not split its group", () => {
  const table = [
    ["Order CFCD2084 not found", "Order 20841234 not found"],
    ["Invalid email address: jane@gmail", "Invalid email address: joe@shop.example"],
    ["Cannot GET /products/blue-socks", "Cannot GET /products/hat"],
    ["Inactive: a@b.example. Remove them.", "Inactive: a@b.example, c@d.example. Remove them."],
    ['Invalid payload: {"name":"Jane"}', 'Invalid payload: [{"tags":["a","b"]}]'],
  ];
  for (const messages of table) {
    const [one, other] = messages.map((message, i) =>
      errorShape("c", `HTTP 404: ${JSON.stringify({ message, title: ["Socks", "Hat"][i] })}`),
    );
    assert.deepEqual(one, other);
  }
});

test("a redacted field stays hidden in a shape if the request is echoed inside a string", () => {
  const request = JSON.stringify({ patient: { name: "SECRET Doe" }, note: "x".repeat(600) });
  const pattern = echoPattern(pointerTree(["/patient/name"], "redact"));
  const responses = [
    { error: `Invalid payload: ${request}` },
    { error: `Invalid payload: ${request.slice(0, 27)}...` },
    { status: "rejected", body: request },
  ];
  for (const response of responses)
    assert.doesNotMatch(
      hideEcho(shapeOf(`HTTP 422: ${JSON.stringify(response).slice(0, 500)}`), pattern),
      /SECRET/,
    );
});

test("a redacted field stays hidden in a shape, also where it is taken for a reason", () => {
  const response = {
    error: "no",
    details: { description: 'for "Jane" SECRET' },
    message: "SECRET".repeat(99),
  };
  const pattern = echoPattern(pointerTree(["/order/details", "/message"], "redact"));
  assert.equal(
    hideEcho(shapeOf(`HTTP 422: ${JSON.stringify(response)}`), pattern),
    'HTTP 422: {"details":"***","error":"no","message":"***"',
  );
});

test("another code or another cause is another group", () => {
  assert.notEqual(errorShape("a", "x").group, errorShape("b", "x").group);
  assert.notEqual(errorShape("a", "no account 1").group, errorShape("a", "no order 1").group);
});

test("any text has a shape that is short, well-formed, free of digits, and its own shape", async () => {
  const anyText = fc.oneof(fc.string({ unit: "binary", maxLength: 2_000 }), fc.string({ maxLength: 2_000 }));
  await fc.assert(
    fc.property(anyText, (text) => {
      const { shape, group } = errorShape("c", `${text}\ud800`);
      assert.ok(shape.length <= 300 && shape.isWellFormed());
      assert.match(group, /^[0-9a-f]{16}$/);
      assert.doesNotMatch(withoutCodes(shape).replace(/S3|X12|AS[24]/gi, ""), /\d/);
    }),
    { numRuns: 500 },
  );
});

test("only the first 1,000 characters of a hostile text are read", () => {
  for (const part of ["'", '"', "`", "a@", "a.", "=(", "1,", "a1", "-", "<n>,", "0x"]) {
    const text = part.repeat(50_000);
    assert.equal(shapeOf(`${text} the end`), shapeOf(text.slice(0, 1_000)), part);
  }
});
