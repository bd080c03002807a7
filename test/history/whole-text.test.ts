import assert from "node:assert/strict";
import test from "node:test";
import { textSearch } from "../../src/message/text-search.ts";

type Payload = string | Buffer;
const base64 = (value: Payload) => JSON.stringify({ data: Buffer.from(value).toString("base64") });
const latin1 = (text: string) => Buffer.from(text, "latin1");

/** Each text, the payloads in which it stands by itself, and those in which it is part of something longer. */
// prettier-ignore
const cases: readonly (readonly [string, readonly Payload[], readonly Payload[]])[] = [
  ["ann@example.com", [
    "ANN@example.com", "<ann@example.com>", "'ann@example.com'", "b'ann@example.com'", "mailto:ann@example.com?subject=x",
    "to=ann@example.com&cc=x", "Write to ann@example.com.", "ann@example.com. Thanks", "ask...ann@example.com...soon", "ann@example.com's",
    "17,ann@example.com,x", "_ann@example.com_", "/users/ann@example.com/orders", "ann@example.com-17", "ann@example.com_17.pdf",
    String.raw`"Hi\nann@example.com\nBye"`, String.raw`"\u003cann\u0040example.com\u003e"`, "q=%3Cann%40example.com%3E",
    "note=write+to+ann%40example.com+soon", "u=note%3Dto%2Bann%2540example.com", "&lt;ann@example.com&gt;", "&mdash;ann@example.com",
    "=3Cann@example.com=3E", "COM+ann@example.com:EM'", "UNH+1'FTX+AAI+++ann@example.com'", "UNH+1'\nCOM+ann@example.com:EM'",
    "PER*IC*Ann*EM*ann@example.com~", "メールはann@example.comです", "ann@example.com으로", "❤️ann@example.com",
    "joann@example.com ann@example.com", "\n\x0fann@example.com2\x01x", base64("\n\x0fann@example.com2\x01x"), latin1("\0\0\0\0\x07\x1eann@example.comH"),
  ], [
    "joann@example.com", "jo.ann@example.com", "jo+ann@example.com", "jo-ann@example.com", "jo_ann@example.com", "_ann@example.com",
    "1ann@example.com", "o'ann@example.com", "o’ann@example.com", "'o'ann@example.com'", "'o''ann@example.com'", "tom&ann@example.com",
    "ann@example.com.au", "ann@example.community", "ann@example.com-mail.net", '"JOE+ANN@EXAMPLE.COM"', String.raw`"j\u006fann@example.com"`,
    String.raw`"jo.ann\u0040example.com"`, "to=jo%2Bann%40example.com", "to=ann%40example.com%2Eau", "o&apos;ann@example.com", "jo&#46;ann@example.com",
    "to=abann@example.com", "jo=\r\nann@example.com", "COM+jo?+ann@example.com:EM'", "COM+o?'ann@example.com:EM'", base64("joann@example.com"),
    base64("_ann@example.com"), JSON.stringify({ data: Buffer.from("_ann@example.com").toString("hex") }), '{"a":"_ann@example.com","b_c":1}',
    base64("o&apos;ann@example.com"), "\n\x11joann@example.com2\x01x",
  ]],
  ["jo+ann@example.com", ["jo+ann%40example.com", "to=ask+jo%2Bann%40example.com"], ["mojo+ann@example.com"]],
  ["@example.com", ["ann@example.com"], ["ann@example.com.au"]],
  ["cus_17", ["/cus_17/", "cus_17.pdf", base64("cus_17"), base64("cus_17") + base64('{"id":"cus_170"}')], ["cus_170", "xcus_17", "cus_17_2", "cus_17-b", base64("cus_170")]],
  ["17", ["id=17", "id=17\nname=3D", "a,17,b"], ["16,17,18", "order-17", "170", "17.50", "2017", "2024-01-17"]],
  ["4711", ['{"userIds":[4711,4712]}', "[1,4711]", "[1.5,-2e3,4711,3]", '["a",1,4711,2,null]', '[[1],4711,2,{"a":1}]', '{"body":"{\\"ids\\":[4711,4712]}"}', `[${"1000,".repeat(5_000)}4711,1]`], ['["4711,50"]', '["a","1,4711",2]', "[4711,50 EUR]", "[14711,4711.5]"]],
  ["101", ['{"userIds":[101,102]}'], [JSON.stringify(Buffer.from("a green tree in the street"))]],
  ["4711", ["#4711", "4711, 50", '{"a":4711,"b":1}'], ["3f2b8c1e-9a4d-4711-ac21-5d6e7f8a9b01", "4711,50", "1,4711", "INV-4711"]],
  ["C-17", ["C-17", "C-17 - paid"], ["AB-C-17", "C-17-A"]],
  ["3f2b8c1e-9a4d-4711-ac21-5d6e7f8a9b01", ["user-3f2b8c1e-9a4d-4711-ac21-5d6e7f8a9b01-avatar"], []],
  ["4915112345678", ["1,4915112345678,2", "+4915112345678", "tel=%2B4915112345678", String.raw`"\u002B4915112345678"`, "4915112345678@s.whatsapp.net", "17 4915112345678 18"],
    ["49151123456789", "+14915112345678", "tel=204915112345678"]],
  ["555-0100", ["call 555-0100."], ["212-555-0100", "(212) 555-0100"]],
  ["+1 212 555 0100", ["tel:+1 212 555 0100,"], ["+1 212 555 01001", "+1 212 555 0100 17"]],
  ["DE89 3704 0044 0532 0130 00", ["IBAN DE89 3704 0044 0532 0130 00 BIC", "iban=DE89+3704+0044+0532+0130+00"], ["DE89 3704 0044 0532 0130 0012", "DE89 3704 0044 0532 0130 00 12"]],
  ["Ann", ["Ann's", "(Ann)", "u'Ann'"], ["Anna", "Ann\u0301", "Ann&eacute;", String.raw`"Ann\u00e9"`, "Ann=C3=A9", "Mary-Ann", "Ann-Marie", "O'Ann", "ann@example.com", "ann.lee@example.com"]],
  ["René", ["Rene\u0301 Roy", latin1("René Roy")], ["Renée", "Rene\u0301e", latin1("Renée")]],
  ["Ren", [], [latin1("René")]],
  ["nancy", [String.raw`"CORP\\nancy"`], []],
  ["王伟", ["请联系王伟先生", '"王伟"'], ['"王伟明"']],
  ["田中", ["田中様", "田中さんへ"], []],
  ["アンナ", ["私はアンナです"], ["ジョアンナ"]],
  ["김민수", ["김민수님", "김민수에게"], []],
  ["สมชาย", ["คุณสมชายครับ"], []],
];

for (const [text, whole, longer] of cases)
  test(`an erasure finds ${text} only where it stands by itself`, () => {
    let parts = 0;
    const search = textSearch(text, () => parts++);
    assert.deepEqual(whole.filter((payload) => search({ payload }) !== "found").map(String), []);
    const isSkipped = (payload: Payload): boolean => {
      const before = parts;
      return search({ payload }) === (typeof payload === "string" ? "absent" : "not-text") && parts > before;
    };
    assert.deepEqual(longer.filter((payload) => !isSkipped(payload)).map(String), []);
  });

test("a search for a whole text ends for long runs of matches", () => {
  for (const [text, piece] of [
    ["a", "a"],
    ["4711", "[1,4711,1 "],
    ["4711", "1,4711,1"],
    ["a@b", "a@b."],
    ["ann@example.com", `x${"_-".repeat(9)}ann@example.com`],
  ] as const)
    assert.equal(
      textSearch(text, () => {})({ payload: `x${piece.repeat(200_000 / piece.length)}x` }),
      "absent",
    );
});
