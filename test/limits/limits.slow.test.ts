import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { editable } from "../../src/console/payload-form.ts";
import { as4 } from "../../src/edi.ts";
import { defineConsumer, quarantine, sent } from "../../src/index.ts";
import * as limits from "../../src/message/limits.ts";
import { textSearch } from "../../src/message/text-search.ts";
import { pointerTree } from "../../src/message/json-pointer.ts";
import { putBack } from "../../src/operate/hidden-parts.ts";
import { maxJsonMembers } from "../../src/util/json-limits.ts";
import { maxDiffBytes } from "../../src/operate/payload-diff.ts";
import { checkEffect } from "../../src/outbox/check-effect.ts";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { quietly, shop } from "../consumer/support.ts";
import { sampleBytes } from "../message/samples.ts";
import { resultOf } from "../support/failed-call.ts";
import { until } from "../support/wait.ts";
import { httpCase } from "../webhooks/support.ts";

const fileOf = (path: string): URL => new URL(`../../${path}`, import.meta.url);

/** Reads a default or a constant that its file does not export, such as `64 * 1024`. */
function figureIn(path: string, pattern: RegExp): number {
  const [, product] = pattern.exec(readFileSync(fileOf(`src/${path}`), "utf8"))!;
  const factors = product!.replaceAll("_", "").replace("mebibyte", "1048576").split("*");
  return factors.reduce((all, factor) => all * Number(factor), 1);
}

test("the manual's table has the limits of the code", () => {
  const units: Record<string, number> = { KiB: 1024, MiB: 1024 * 1024 };
  const rows = readFileSync(fileOf("docs/reference/limits.md"), "utf8").matchAll(
    /^\| (.+?) \| ([\d,]+) ?(\w*)/gm,
  );
  const documented = rows.map(([, what, figure, unit]) => [
    what,
    Number(figure!.replaceAll(",", "")) * (units[unit!] ?? 1),
  ]);
  const program = `console.log(JSON.stringify({ ...(await import("${fileOf("src/util/json-limits.ts").href}")) }))`;
  const printed = execFileSync(process.execPath, ["--max-old-space-size=256", "-e", program]);
  const inSmallHeap = JSON.parse(printed.toString()) as Record<string, number>;
  assert.equal(limits.maxTypeBytes, limits.maxIdBytes);
  assert.deepEqual(Object.fromEntries(documented), {
    "a request's body": figureIn("webhooks/http-options.ts", /maxBodyBytes = Math.max\((\w+)/),
    "a file's line": limits.usualMaxLineBytes,
    "a whole document": figureIn("brokers/files/documents.ts", /maxFileBytes = ([\w *]+)/),
    "decompressed AS4 parts": figureIn("message/formats/as4.ts", /maxPayloadBytes = ([\w *]+)/),
    "messages in one delivery": limits.maxMessagesPerDelivery,
    "an id or a type": limits.maxIdBytes,
    "producers with a destination of one name": figureIn(
      "store/schema/functions/effects/own_slots.sql",
      /More than (\d+) producers/,
    ),
    "`reconcile`: a record": figureIn("operate/reconcile/sent-table.ts", /maxRecordBytes = ([\w *]+)/),
    "`reconcile`: a JSON array": figureIn("operate/reconcile/file-records.ts", /maxArrayBytes = ([\w *]+)/),
    "a producer": limits.maxProducerBytes,
    "a tenant": limits.maxTenantBytes,
    "a message's key": limits.maxKeyBytes,
    "JSON nesting": limits.maxJsonDepth,
    "XML nesting": figureIn("message/formats/as4-envelope.ts", /maxDepth = (\w+)/),
    "JSON objects and arrays": inSmallHeap["maxJsonContainers"],
    "JSON values": inSmallHeap["maxJsonValues"],
    "members of one JSON object": inSmallHeap["maxJsonMembers"],
    "an effect's body": limits.maxEffectBytes,
    "an effect's key, or all its headers": limits.maxEffectFieldBytes,
    "a text to search for": limits.maxSearchCharacters,
    "escapes in a searched payload": limits.maxSearchedEscapes,
    "redacted values of one payload": limits.maxMaskedValues,
    "a payload in the console": figureIn("console/payload-form.ts", /mostCharacters = (\w+)/),
    "a payload in a diff": maxDiffBytes,
  });
});

test("a search takes the longest text in any script, and refuses a longer one", () => {
  for (const piece of ["x", "é", "각", "a'", "a ", "+", "😀", "ᾂ"]) {
    const text = piece.repeat(limits.maxSearchCharacters / piece.normalize("NFD").length);
    const search = textSearch(text, () => {});
    assert.equal(search({ payload: JSON.stringify({ text }) }), "found", piece);
    assert.equal(search({ payload: '{"to":"z%41ü€","data":"QW5uIEV4YW1wbGUgd3JpdGVz"}' }), "absent", piece);
    assert.throws(() => textSearch(text + piece), {
      code: "invalid-option",
      message: /over 2000 characters/,
    });
  }
});

test("a form indents an ordinary payload", () => {
  assert.equal(editable({ kind: "text", text: '{"a":[1]}', bytes: 9 }), '{\n  "a": [\n    1\n  ]\n}');
});

test("an effect may reach each limit of size, but not exceed it", () => {
  const check = (more: Partial<EffectInput>) =>
    checkEffect("shop", { id: "1", destination: "mail", payload: null, ...more }, undefined);
  const [body, field] = [limits.maxEffectBytes, limits.maxEffectFieldBytes];
  check({ payload: Buffer.alloc(body), key: "k".repeat(field), headers: { a: "x".repeat(field - 1) } });
  const refused = (more: Partial<EffectInput>, message: RegExp) =>
    assert.throws(() => check(more), { code: "invalid-effect", message });
  refused({ payload: Buffer.alloc(body + 1) }, /body is over 33554432 bytes/);
  refused({ payload: undefined, json: "é".repeat(body / 2) }, /body is over 33554432 bytes/);
  refused({ key: "k".repeat(field + 1) }, /key is over 65536 bytes/);
  refused(
    { headers: { a: "x".repeat(field / 2), b: "x".repeat(field / 2) } },
    /headers are over 65536 bytes/,
  );
});

test("a handler and a dead letter pass on a message that is over the limits of an effect", async (t) => {
  const { options, closing } = await shop(t);
  const sizes: (number | undefined)[] = [];
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        passing: {
          handler: ({ bytes: payload, headers }, { outbox }) =>
            void outbox.send({ destination: "archive", payload, headers }),
        },
        failing: { handler: () => quarantine("no stock"), deadLetters: "archive" },
      },
      destinations: { archive: ({ payload }) => (sizes.push(payload?.byteLength), sent()) },
    }),
  );
  const size = limits.maxEffectBytes + 1;
  const large = { producer: "shop", payload: Buffer.alloc(size), headers: { note: "x".repeat(100_000) } };
  await consumer.route("passing").process({ ...large, id: "1" });
  await consumer
    .route("failing")
    .process({ ...large, id: "2" })
    .catch(resultOf);
  await consumer.start(quietly);
  await until(() => sizes.length === 2);
  assert.deepEqual(sizes, [size, size]);
});

test("a route holds one large AS4 request in memory at a time, and a small one does not wait", async (t) => {
  const running = new Set<string>();
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const { send } = await httpCase(t, {
    identity: as4(),
    async handler({ id }) {
      running.add(id);
      if (id !== "small") await released;
    },
  });
  const post = (id: string, bytes: number) => {
    const envelope = sampleBytes("15-as4-usermessage.xml")
      .toString()
      .replace(/(<eb:(?:Message|Conversation)Id>)[^<]*/g, `$1${id}`);
    const body = Buffer.concat([
      Buffer.from(`--b1\r\nContent-ID: <soap@x>\r\n\r\n${envelope}\r\n`),
      Buffer.from("--b1\r\nContent-ID: <order-2026-0001@seller.example.test>\r\n\r\n"),
      gzipSync(Buffer.alloc(bytes)),
      Buffer.from("\r\n--b1--\r\n"),
    ]);
    return send({ headers: { "content-type": 'multipart/related; boundary="b1"' }, body });
  };
  const large = [post("first", 3_000_000), post("second", 3_000_000)];
  await until(() => running.size > 0);
  const { status } = await post("small", 100);
  await nextTurn();
  const begun = running.size;
  release();
  assert.deepEqual([status, begun], [200, 2]);
  assert.deepEqual(
    (await Promise.all(large)).map((one) => one.status),
    [200, 200],
  );
});

test("a search that alternates spaces and plus signs ends, and finds its text", () => {
  const text = `a${" + \t".repeat(20)} z`;
  assert.equal(textSearch(text)({ payload: `a${"+".repeat(200)}` }), "absent");
  assert.equal(textSearch(text)({ payload: JSON.stringify({ text }) }), "found");
});

test("a repair without hidden values takes a payload with more values than placeholders can be checked for", () => {
  const edited = JSON.stringify(Array.from({ length: 3 }, () => Array<number>(maxJsonMembers / 2).fill(1)));
  assert.equal(putBack(pointerTree([], "redact"), edited, edited, ""), edited);
});
