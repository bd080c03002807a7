import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import test from "node:test";
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import { formats } from "../../src/index.ts";
import { decodeAll } from "../../src/message/formats/undecoded.ts";
import { textSearch } from "../../src/message/text-search.ts";

const json = JSON.stringify;
const base64 = (value: string | Buffer) => Buffer.from(value).toString("base64");
const wrapped = (text: string, end = "\r\n") => text.replace(/.{76}/g, `$&${end}`);
const hexOf = (sign: string) => (character: string) =>
  Buffer.from(character).toString("hex").toUpperCase().replace(/../g, `${sign}$&`);
const printable = (text: string) => wrapped(text.replace(/[^ -<>-?A-~]/gu, hexOf("=")), "=\r\n");
const numbered = (text: string) => text.replace(/[^\w ]/gu, (one) => `&#${one.codePointAt(0)};`);
const mail = (encoding: string, body: string) =>
  `Subject: Order\r\nContent-Transfer-Encoding: ${encoding}\r\n\r\n${body}\r\n--part--\r\n`;
const inSns = (message: unknown) => json({ Type: "Notification", Message: json(message) });
const noise = (bytes: number, seed = 0) =>
  createHash("shake256", { outputLength: bytes }).update(String(seed)).digest();

const shapes: Record<string, (text: string) => string> = {
  Eventarc: (text) => json({ message: { data: base64(json({ text })) } }),
  "only the value in Base64": (text) => json({ user: base64(text) }),
  "Base64 with escaped slashes": (text) => json({ data: base64(`???>>>${text}???`) }).replaceAll("/", "\\/"),
  "Base64 in a form": (text) => String(new URLSearchParams({ data: base64(`???>>>${text}`) })),
  "Base64 in the path of a URL": (text) =>
    `https://example.com/un/${Buffer.from(text).toString("base64url")}`,
  "Base64 of Protobuf": (text) =>
    json({ data: base64(Buffer.concat([noise(5), Buffer.from(text), noise(9)])) }),
  "Base64 of UTF-16": (text) => json({ data: base64(Buffer.from(text, "utf16le")) }),
  "Base64 twice": (text) => json({ Records: [{ data: base64(json({ body: base64(json({ text })) })) }] }),
  "Base64 in indented XML": (text) =>
    `<Doc>\n  ${wrapped(base64("x".repeat(50) + text), "&#13;\n  ")}\n</Doc>`,
  "a JWT": (text) =>
    ["{}", json({ text }), noise(64)].map((part) => Buffer.from(part).toString("base64url")).join("."),
  "a mail of SES in SNS": (text) =>
    inSns({ content: base64(mail("base64", wrapped(base64(`<p>${"x".repeat(45)} ${numbered(text)}</p>`)))) }),
  "a quoted-printable mail": (text) =>
    inSns({ content: mail("quoted-printable", printable(`${"x".repeat(70)} ${text}`)) }),
  "references in a quoted-printable mail": (text) =>
    mail("quoted-printable", printable(`${"x".repeat(70)} ${numbered(text)}`)),
  "Q words of a mail's header": (text) =>
    [text.slice(0, 3), text.slice(3)]
      .map((part) => `=?UTF-8?Q?${printable(part).replaceAll(" ", "_")}?=`)
      .join("\r\n "),
  "B words of a mail's header": (text) =>
    [text.slice(0, 3), text.slice(3)].map((part) => `=?utf-8?b?${base64(part)}?=`).join(" "),
  "decimal references": (text) => `<Name>${numbered(text)}</Name>`,
  "hexadecimal references": (text) =>
    text.replace(/[^a-z]/gu, (one) => `&#x${one.codePointAt(0)!.toString(16)};`),
  "named references, twice": (text) =>
    json({
      html: text
        .replace("'", "&apos;")
        .replace("ü", "&uuml;")
        .replace("ß", "&szlig;")
        .replace(" ", "&nbsp;")
        .replaceAll("&", "&amp;"),
    }).replaceAll("&", "\\u0026"),
  "JSON in five strings": (text) =>
    json(
      json(
        json(
          json(
            json(
              json(text).replace(
                /[^ -?A-~]/g,
                (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`,
              ),
            ),
          ),
        ),
      ),
    ),
  "a Buffer as JSON": (text) => json({ raw: Buffer.from(text) }, null, 2),
  "a Uint8Array as JSON": (text) => json({ raw: new TextEncoder().encode(text) }, null, 2),
  "Base64 whose line ends became spaces": (text) =>
    `<Doc body="${wrapped(base64("x".repeat(50) + text), " ")}"/>`,
  "octal escapes of bytea and Protobuf's text": (text) =>
    json({
      raw: text.replace(/[^ -~]/gu, (one) =>
        [...Buffer.from(one)].map((byte) => `\\${byte.toString(8)}`).join(""),
      ),
    }),
  "the apostrophe of a phone": (text) => json({ name: text.replace("'", "’") }),
  "bytea as JSON": (text) => json({ record: { raw: `\\x${Buffer.from(text).toString("hex")}` } }),
  "a header of Kafka in Lambda": (text) => json({ headers: [{ to: [...Buffer.from(text)] }] }),
  "signed bytes of Java": (text) => json({ body: [...new Int8Array(Buffer.from(text))] }),
  "bytes of Python": (text) => json({ log: `b"${text.replace(/[^ -~]/gu, hexOf("\\x"))}"` }),
  Markdown: (text) => json({ text: text.replace(/[_.+-]/g, "\\$&") }),
  "a folded line of a calendar": (text) =>
    `BEGIN:VEVENT\r\nATTENDEE;RSVP=TRUE:${text.slice(0, 3)}\r\n ${text.slice(3)}`,
  EDIFACT: (text) => `COM+${text.replace(/['+:?]/g, "?$&")}:EM'`,
};

for (const text of ["o'neil+shop@example.com", "Jürgen Groß", "Иван Петров", "4915112345678"])
  test(`${text} is found in each ordinary encoding, and another text is not`, () => {
    const [search, other] = [textSearch(text.toLowerCase()), textSearch("ann@example.com")];
    for (const [name, shape] of Object.entries(shapes)) {
      const given = name === "Base64 of UTF-16" ? text.toLowerCase() : text;
      assert.equal(search({ payload: shape(given) }), "found", name);
      assert.equal(search({ payload: null, headers: { one: shape(given) } }), "found", `${name} in a header`);
      const isBinary = /Protobuf|UTF-16/.test(name);
      assert.match(other({ payload: shape(given) }), isBinary ? /absent|not-text/ : /absent/, name);
    }
  });

for (const [text, longer] of [
  [
    "ann@example.com",
    "joann@example.com o'ann@example.com jo+ann@example.com jo.ann@example.com zoéann@example.com",
  ],
  ["ann@example.com", "ann@example.com.au ann@example.community"],
  ["Jürgen Groß", "Jürgen Große Hans-Jürgen Groß"],
  ["Иван Петров", "Иван Петрова"],
  ["4915112345678", "49151123456789 004915112345678"],
] as const)
  test(`in each ordinary encoding, an erasure tells ${text} from ${longer}`, () => {
    const search = textSearch(text, () => {});
    for (const [name, shape] of Object.entries(shapes)) {
      const isBinary = /Protobuf|UTF-16/.test(name);
      assert.match(search({ payload: shape(` ${longer} `) }), isBinary ? /absent|not-text/ : /absent/, name);
      for (const given of [` ${text} `, ` ${longer} <${text}>.`])
        assert.equal(search({ payload: shape(given) }), "found", `${name}: ${given}`);
    }
  });

test("the bytes that a decoder returns are searched", async () => {
  const inner = formats.json({ producer: "shop", idPath: "/id" });
  const format = formats.decoded(() => ({ id: "1", note: Buffer.from("to jane@example.com") }), inner);
  const [item] = format.read({ body: "x" });
  assert.ok(item !== undefined && item.kind !== "ignored");
  const [message] = await decodeAll([item.received]);
  assert.equal(textSearch("jane@example.com")({ payload: message!.bytes }), "found");
});

test("what cannot be read counts as not searched", () => {
  const search = textSearch("jane@example.com");
  const order = json({ order: 17, email: "jane@example.com", note: "again ".repeat(9) });
  const unread = [
    ...[gzipSync, deflateSync].flatMap((pack) => [
      json({ any: base64(pack(order)) }),
      `https://example.com/?state=${pack(order).toString("base64url")}`,
      json({ any: `\\x${pack(order).toString("hex")}` }),
      json({ any: pack(order) }),
      inSns({ data: base64(json({ any: base64(pack(order)) })) }),
    ]),
    ...[brotliCompressSync, deflateRawSync].flatMap((pack) => [
      json({ data: base64(pack(order)) }),
      base64(pack(order)),
    ]),
    `https://example.com/sso?SAMLRequest=${encodeURIComponent(base64(deflateRawSync(order)))}&RelayState=1`,
    json({ any: new Uint8Array(gzipSync(order)) }),
    json({ data: noise(70).toString("base64url") }),
    ['{"alg":"dir","enc":"A256GCM"}', "", noise(12), noise(200), noise(16)]
      .map((part) => Buffer.from(part).toString("base64url"))
      .join("."),
    `<Encrypted>${base64(noise(100))}</Encrypted>`,
    mail("base64", wrapped(base64(noise(2_000)))),
    mail("base64", wrapped(base64("%PDF-1.4 with a stream in ASCII85"))),
    "%PDF-1.4 with a stream in ASCII85",
    "jane&unheardOf;example.com",
    Array.from({ length: 14 }).reduce<string>(base64, order),
    `jane%${"25".repeat(14)}40example.com`,
  ];
  for (const payload of unread) assert.equal(search({ payload }), "not-text", payload.slice(0, 80));
  assert.equal(search({ payload: "{}", headers: { state: base64(gzipSync(order)) } }), "not-text");
  assert.equal(textSearch("Michał Nowak")({ payload: "Micha=B3 Nowak" }), "not-text");
  assert.equal(search({ payload: json({ a: base64(gzipSync(order)), b: base64(order) }) }), "found");
});

test("the ids, signatures and links of ordinary events count as searched", () => {
  const search = textSearch("jane@example.com");
  for (let seed = 0; seed < 1_000; seed++) {
    const random = (bytes: number, encoding: BufferEncoding = "base64") =>
      noise(bytes, seed + bytes / 1_000).toString(encoding);
    const payload = json({
      id: `evt_${random(18, "base64url")}`,
      receipt_url: `https://pay.example.com/receipts/payment/${random(110, "base64url")}?s=ap`,
      url: `https://pay.example.com/c/pay/cs_${random(42, "hex")}#${encodeURIComponent(random(400))}`,
      order_status_url: `https://shop.example.com/1/orders/${random(16, "hex")}/authenticate?key=${random(17, "hex")}`,
      admin_graphql_api_id: "gid://shopify/Order/820982911946154508",
      body_html: "<p>Tea &amp; cups &mdash; &copy; 100%</p>",
      certificate: `-----BEGIN CERTIFICATE-----\n${wrapped(`MIIGAzCC${random(1_500)}`, "\n")}\n-----END CERTIFICATE-----\n`,
      quantities: [...noise(80, seed)],
      checksum: random(64),
      Signature: random(256),
      receiptHandle: random(300),
      message: "ProvisionedThroughputExceededException",
    });
    const headers = { "x-shopify-hmac-sha256": random(32), "x-signature": random(72) };
    assert.equal(search({ payload, headers }), "absent", payload);
  }
  const likeZlib = base64(Buffer.concat([Buffer.of(0x78, 0x9c), noise(30)]));
  assert.equal(search({ payload: "{}", headers: { hmac: likeZlib } }), "absent");
});

test("a search ends for long runs of any kind", () => {
  const search = textSearch("jane@example.com");
  for (const piece of [
    "A",
    "a\n",
    "\\",
    "%25",
    "=3D",
    "&amp;",
    "=?a?b?",
    "Vm0w",
    "ab",
    '"Buffer","data":[1',
    "[1,",
    "1,",
  ])
    assert.notEqual(search({ payload: "x".repeat(20) + piece.repeat(1_000_000 / piece.length) }), "found");
});
