import assert from "node:assert/strict";
import test from "node:test";
import { errorToLog, errorToStore, withoutSecrets } from "../../src/message/error-text.ts";
import { withoutCredentials } from "../../src/util/url-credentials.ts";
import { errorShape } from "../../src/store/error-shape.ts";

test("no error shows a password, and none is longer than a few lines or more than one", () => {
  const error = new Error("connect to amqp://app:s3cr3t@broker/vhost failed\nand\u001b[31m more", {
    cause: new Error("amqps://app:pa%40ss@b"),
  });
  const text = errorToLog(error);
  assert.doesNotMatch(text, /s3cr3t|pa%40ss|\n|\u001b/);
  assert.match(text, /amqp:\/\/\*\*\*@broker/);
  assert.ok(errorToLog("x".repeat(10_000)).length < 600);
  for (const value of [undefined, null, 7, {}, new AggregateError([], "")])
    assert.ok(errorToLog(value) !== "");
});

test("a stored error has the names and codes of all its causes, and no password", () => {
  const refused = Object.assign(new Error("connect to http://me:s3cr3t@shop/ failed"), {
    code: "ECONNREFUSED",
  });
  const error = new TypeError("no rate", { cause: refused });
  assert.equal(
    errorToStore(error),
    "connect to http://***@shop/ failed (ECONNREFUSED); which caused TypeError: no rate",
  );
  const hostile = { toString: () => assert.fail("it was printed") };
  for (const value of [undefined, null, 7, hostile, new Error("")]) assert.ok(errorToStore(value) !== "");
});

test("no error quotes the payload that JSON.parse could not read", () => {
  for (const payload of [
    '{"card":4111 1111}',
    `{"card":"4111","pad":"${"x".repeat(500)}`,
    "4111 is a card",
  ]) {
    try {
      JSON.parse(payload);
      assert.fail("it was read");
    } catch (error) {
      const text = errorToLog(new Error("The answer cannot be read", { cause: error }));
      assert.match(text, /^The answer cannot be read: /);
      assert.doesNotMatch(text, /4111|xxx/);
      assert.doesNotMatch(withoutSecrets((error as Error).message), /4111|xxx/);
    }
  }
});

test("an error of several addresses says what happened at each", () => {
  const errors = [
    new Error("connect ECONNREFUSED ::1:5432"),
    new Error("connect ECONNREFUSED 127.0.0.1:5432"),
  ];
  assert.equal(
    errorToLog(new AggregateError(errors)),
    "connect ECONNREFUSED ::1:5432; connect ECONNREFUSED 127.0.0.1:5432",
  );
});

test("user, password and token of a URL are hidden, and nothing else", () => {
  const table: readonly (readonly [string, string])[] = [
    ["at amqp://app:s3c/r3t@b:1 and nats://token@b", "at amqp://***@b:1 and nats://***@b"],
    ["http://a/b/c@d", "http://a/b/c@d"],
    ["http://host:80/a, mail to a@b", "http://host:80/a, mail to a@b"],
  ];
  for (const [text, expected] of table) assert.equal(withoutCredentials(text), expected);
});

test("the secret parameters of a URL are hidden in an error, and the others stay", () => {
  const table: readonly (readonly [string, string])[] = [
    ["GET https://a/b?api_key=HUSH&page=2 failed", "GET https://a/b?api_key=***&page=2 failed"],
    ['{"url":"/b?id=order-7&X-Amz-Signature=HUSH"}', '{"url":"/b?id=order-7&X-Amz-Signature=***"}'],
    ["https://a/b?key=HUSH&sig=HUSH&page=2&Code=HUSH", "https://a/b?key=***&sig=***&page=2&Code=***"],
    [
      "/b?zipcode=1&keys=2 gave status=402&code=declined",
      "/b?zipcode=1&keys=2 gave status=402&code=declined",
    ],
    ["(/b?next=/c?auth[token]=HUSH%2F1=)", "(/b?next=/c?auth[token]=***)"],
    ["Is the token=right? See /b?author=ann#top", "Is the token=right? See /b?author=ann#top"],
  ];
  for (const [text, expected] of table) {
    assert.equal(errorToLog(new Error(text)), expected);
    assert.equal(errorToStore(new Error(`No: ${text}`, { cause: new Error(text) })).includes("HUSH"), false);
  }
  for (const part of ["?a", "a", "?a=", "token"]) {
    const text = `?${part.repeat(500_000)}`;
    assert.ok(withoutSecrets(text) === text, part);
  }
});

test("a hostile text is searched in a time that grows with its length only", () => {
  // A search from each place to the end of the text would take hours, so the test would not end.
  const length = 6_000_000;
  for (const [part, hidden] of [
    ["a", false],
    ["x://y:", true],
    ["x://y/", false],
    ["a@", false],
    [":", false],
    ["x://", true],
  ] as const) {
    const text = part.repeat(length / part.length);
    assert.ok(withoutCredentials(text) === text, part);
    assert.equal(withoutCredentials(`${text}@`).endsWith("://***@"), hidden, part);
  }
});

test("a cause that is a plain object is described by its message", () => {
  for (const cause of [{ message: "no stock" }, { originalMessage: "no stock" }])
    assert.equal(errorToStore(new Error("failed", { cause })), "no stock; which caused failed");
});

test("the innermost cause decides the group, whatever wraps it", () => {
  const groupOf = (city: string, reason: string): string => {
    const error = new Error(`no parcel for ${city}: ${reason}`, { cause: new Error(reason) });
    return errorShape("c", errorToStore(error)).group;
  };
  assert.equal(groupOf("Oslo", "no stock"), groupOf("Lima", "no stock"));
  assert.equal(groupOf("Oslo", "no stock"), errorShape("c", "no stock").group);
  assert.notEqual(groupOf("Oslo", "no stock"), groupOf("Oslo", "no driver"));
});

test("a cause that is only a value does not lead", () => {
  assert.equal(errorToStore(new Error("no account", { cause: "a-7" })), "no account; caused by a-7");
});

test("a dash in an error that no ORM wrote stays, and line breaks become spaces in the log", () => {
  assert.equal(errorToStore(new Error("update failed - no stock")), "update failed - no stock");
  assert.equal(errorToLog(new Error("two\n  lines")), "two lines");
});

test("an application's own error keeps its text, although an ORM has errors of that name", () => {
  const text = "Invoice not found (inv_12), ask billing";
  const severe = Object.assign(new Error("Call to ledger failed - 503"), { severity: "high" });
  assert.equal(errorToLog(severe), "Call to ledger failed - 503");
  assert.equal(errorToLog(Object.assign(new Error(text), { name: "NotFoundError" })), text);
  assert.equal(
    errorToLog(new Error("Invalid value [ 1, 2 ] for amount")),
    "Invalid value [ 1, 2 ] for amount",
  );
});

test("the values of an ORM are dropped without its stack, the names of its classes, or the length of pg", () => {
  const bundled = (text: string, members: object = {}): string =>
    errorToLog(Object.assign(new Error(text), { name: "t", stack: "" }, members));
  assert.equal(bundled("Invalid value Card { number: '4111' }"), "Invalid value …");
  assert.equal(bundled('Cannot update "invoice" set "paid" - ask finance'), "Cannot … ask finance");
  assert.equal(bundled("card not found ('4111')", { getEntity: true }), "card not found");
  assert.equal(bundled("set my.card = '41 - 11' - timeout", { sqlState: undefined }), "timeout");
  assert.equal(bundled("-- it's\nselect '41 - 11' - refused", { severity: "ERROR", length: 1 }), "refused");
  assert.equal(bundled("No card: Failed query: select $1 params: 4111"), "No card: Failed query");
});
