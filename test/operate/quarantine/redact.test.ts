import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { createRedaction } from "../../../src/operate/redact.ts";

test("a named part is hidden and everything else stays as it is written", () => {
  const { payload } = createRedaction({ redact: ["/card/number", "/cards/*/cvc", "/people/0", "/a~1b"] });
  const table: readonly (readonly [string, string | undefined])[] = [
    ['{ "card": {"number": 4111111111111111, "x": 1.50} }', '{ "card": {"number": "***", "x": 1.50} }'],
    [
      '{"cards":[{"cvc":"1"},{"cvc":{"deep":2},"n":12345678901234567890}]}',
      '{"cards":[{"cvc":"***"},{"cvc":"***","n":12345678901234567890}]}',
    ],
    ['{"people":["a","b"]}', '{"people":["***","b"]}'],
    ['{"a/b":true}', '{"a/b":"***"}'],
    ['{"c\\u0061rd":{"number":1}}', '{"c\\u0061rd":{"number":"***"}}'],
    ['{"card":5}', '{"card":5}'],
    ["null", undefined],
    ['{"card":{"number":1},"card":{"number":2}}', undefined],
    ['{"card":{"number":1,"number":2}}', undefined],
    ["no json", undefined],
    ["", undefined],
  ];
  for (const [text, shown] of table) assert.equal(payload(text), shown);
});

test("no value at a named path is ever shown, whatever stands around it", async () => {
  const secret = "S3CRET";
  const { payload } = createRedaction({ redact: ["/a/b", "/list/*/b"] });
  await fc.assert(
    fc.property(fc.json(), fc.json(), fc.array(fc.json(), { maxLength: 3 }), (one, two, others) => {
      const hidden = `{"${secret}":[${one},"${secret}"]}`;
      const list = others.map((other) => `{"c":${other},"b":${hidden}}`).join(",");
      const text = `{"x":${two},"a":{"c":${one},"b":${hidden}},"list":[${list}]}`;
      const shown = payload(text);
      // A key twice in what fast-check wrote beside the path would hide it all, which is as good.
      if (shown === undefined) return;
      assert.doesNotMatch(shown, /S3CRET/);
      assert.deepEqual((JSON.parse(shown) as { x: unknown }).x, JSON.parse(two));
    }),
    { numRuns: 500 },
  );
});

test("headers with credentials are always hidden, and those that are named", () => {
  const { headers } = createRedaction({ redactHeaders: ["X-Signature"] });
  assert.deepEqual(headers({ Authorization: "Bearer x", "x-signature": "s", trace: "t" }), {
    Authorization: "***",
    "x-signature": "***",
    trace: "t",
  });
});

test("what is no JSON pointer is refused by name", () => {
  assert.throws(() => createRedaction({ redact: ["card"] }), {
    code: "invalid-option",
    message: /redact\[0\]/,
  });
});

test("hidden parts keep their values in an edited copy, and nothing is guessed", () => {
  const { restore } = createRedaction({ redact: ["/card/number", "/people/*/phone"] });
  const original = Buffer.from(
    '{"card":{"number":4111111111111111},"people":[{"phone":"1","n":1},{"phone":"2","n":2}],"a":1}',
  );
  const edit = (text: string): unknown => restore(text, original);
  assert.equal(edit('{"a":2,"card":{"number":"***"}}'), '{"a":2,"card":{"number":4111111111111111}}');
  assert.equal(edit('{"card":{"number":5}}'), '{"card":{"number":5}}');
  assert.equal(edit('{"a":"***"}'), '{"a":"***"}', "nothing was hidden here");
  assert.equal(
    edit('{"people":[{"phone":"***","n":9},{ "phone": "***", "n": 2 }]}'),
    '{"people":[{"phone":"1","n":9},{ "phone": "2", "n": 2 }]}',
  );
  for (const unclear of [
    '{"people":[{"phone":"***","n":2}]}',
    '{"people":[{"phone":"***","n":2},{"phone":"***","n":1}]}',
    '{"people":[{"phone":"***","n":1},{"phone":"***","n":2},{"phone":"***","n":3}]}',
    '{"card":{"number":"***"}',
  ])
    assert.throws(() => edit(unclear), { code: "decision-needs" }, unclear);
});
