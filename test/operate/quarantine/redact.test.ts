import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { pointerTree } from "../../../src/message/json-pointer.ts";
import { putBack } from "../../../src/operate/hidden-parts.ts";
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

const redact = ["/card/number", "/people/*/phone", "/pin"];
const original =
  '{"card":{"number":4111111111111111},"people":[{"phone":"0171-0001","n":1},{"phone":"0171-0002","n":2,"note":"***"}],"pin":"***","text":"***:/pin"}';
const edit = (text: string): string => putBack(pointerTree(redact, "redact"), text, original, "");

test("a placeholder names the place of its value, and gives that value back wherever it stays hidden", () => {
  const shown = createRedaction({ redact }).payload(original, "")!;
  assert.match(shown, /"number":"\*\*\*:\/card\/number".*"phone":"\*\*\*:\/people\/1\/phone"/);
  assert.equal(edit(shown), original);
  for (const [edited, stored] of [
    ['{"a":2,"card":{"number":"***:\\/card\\/number"}}', '{"a":2,"card":{"number":4111111111111111}}'],
    [
      '{"people":[{"phone":"***:/people/1/phone","n":20,"note":"***"},{"phone":"***:/people/0/phone"}]}',
      '{"people":[{"phone":"0171-0002","n":20,"note":"***"},{"phone":"0171-0001"}]}',
    ],
    ['{"pin":["***:/people/0/phone"]}', '{"pin":["0171-0001"]}'],
  ] as const)
    assert.equal(edit(edited), stored);
});

test("stars that are a user's text, and values that are written out, stay as they are", () => {
  for (const text of [
    original,
    original.replace('"n":1', '"n":1,"rating":"***"'),
    '{"card":{"number":"****1111"},"people":[{"phone":"0171-0002","note":"***"}]}',
    '{"renamed":"***:/pin"}',
    "no JSON",
  ])
    assert.equal(edit(text), text);
  assert.equal(putBack(pointerTree(redact, "redact"), "a *** b", "a *** c", ""), "a *** b");
});

test("a hidden value that would be shown or lost is refused, and broken JSON with its position", () => {
  for (const [text, message] of [
    ['{"payer":{"number":"***:/card/number"}}', /would be shown at "\/payer\/number"/],
    ['{"payer":{"number":4111111111111111}}', /would be shown at "\/payer\/number"/],
    ['{"payer":{"number":"***:/payer/number"}}', /name no hidden value/],
    ['{"payer":{"number":"***"}}', /name no hidden value/],
    ['{"card":{"number":"***"}}', /name no hidden value/],
    ['{"card":{"number":"\\u002a**"}}', /name no hidden value/],
    ['{"card":{"number":"***:/card/numbr"}}', /name no hidden value/],
    ['{"a":"card ***:/card/number"}', /name no hidden value/],
    ['{"card":{"number":"***","number":"***"}}', /a key twice/],
    ['{"card":\n{"number":"***:/card/number",}}', /line 2, column 30/],
  ] as const)
    assert.throws(() => edit(text), { code: "decision-needs", message }, text);
});
