// Gives one reader large input, and prints what it has answered. small-heap.slow.test.ts runs it with a heap of 256 MB.
import { createLineReader } from "../../src/brokers/files/read-line.ts";
import { editable } from "../../src/console/payload-form.ts";
import { formats } from "../../src/index.ts";
import { createMessage } from "../../src/message/create-message.ts";
import { errorHider } from "../../src/message/hide-in-errors.ts";
import { isRejected } from "../../src/message/message.ts";
import { textSearch } from "../../src/message/text-search.ts";
import { payloadDiff } from "../../src/operate/payload-diff.ts";
import { jsonLines } from "../../src/operate/reconcile/sent-lines.ts";
import { createRedaction } from "../../src/operate/redact.ts";

const list = (item: string, length: number): string => `[${`${item},`.repeat(length - 1)}${item}]`;
const order = (items: string): string => `{"id":"o1","items":${items}}`;
const nested = (inner: string, depth: number): string => "[".repeat(depth) + inner + "]".repeat(depth);
const format = formats.json({ producer: "partner", idPath: "/id" });

/** Each has at most 16 MiB. */
const inputs: Readonly<Record<string, () => string>> = {
  deep: () => order(nested("", 8_000_000)),
  objects: () => order(list("{}", 5_000_000)),
  numbers: () => order(list("1", 8_000_000)),
  members() {
    const members = Buffer.alloc(15_000_000);
    for (let at = 0; at < 1_500_000; at++) members.write(`"${at.toString(36).padStart(5, "_")}":1,`, at * 10);
    return `{${members.toString()}"id":"o1"}`;
  },
  mostObjects: () => order(list("{}", 999_990)),
  mostNumbers: () => order(list("1", 3_999_990)),
  longInteger: () => order(`[12345678901234567890,${list("{}", 999_990)}]`),
  orderLines: () => order(list('{"sku":"a1","count":2}', 700_000)),
  indented: () => order(nested(list("1", 95_000), 490)),
  escapes: () => order(`"${"\\n%41 ".repeat(2_500_000)}"`),
  names: () => order(`[${Array.from({ length: 200_000 }, (_, at) => `"name ${at}"`).join()}]`),
  binary: () => "\0".padEnd(8_000_000, "é"),
  captures: () => `{"Messages":${list('{"Body":""}', 999_000)}}`,
  lines: () => `{${"\n".repeat(16_000_000)}`,
};

const readers: Readonly<Record<string, (text: string) => unknown>> = {
  line(text) {
    const reader = createLineReader({ identity: format, tenant: "", fileName: "f", maxLineBytes: 2 ** 24 });
    const bytes = Buffer.from(text);
    const line = { bytes, start: 0, end: bytes.length, length: bytes.length, number: 1, tooLong: undefined };
    const [first] = reader.read(line);
    return isRejected(first!) ? first.rejected.text : "read";
  },
  json: (payload) => typeof createMessage({ producer: "partner", id: "o1", payload }).json(),
  list(text) {
    const fields = jsonLines({}).fieldsOf(text);
    return typeof fields === "string" ? fields : typeof fields;
  },
  redact: (text) => createRedaction({ redact: ["/items/*/sku"] }).payload(text)?.length,
  mask(payload) {
    const hider = errorHider([{ headers: {}, bytes: Buffer.from(payload) }], { redact: ["/items"] });
    return hider({ error: 'The article "a1" is unknown.' }).error;
  },
  search: (payload) => textSearch("ann@example.com")({ payload }),
  page: (text) => editable({ kind: "text", text, bytes: text.length })?.length,
  diff: async (text) => (await payloadDiff(Buffer.from(text), Buffer.from(text.replace("o1", "o2")))).length,
};

const answers: Record<string, unknown> = {};
for (const [name, input] of Object.entries(inputs)) {
  console.error(name);
  answers[name] = await Promise.try(readers[process.argv[2]!]!, input()).catch(
    (error: Error) => error.message,
  );
}
console.log(JSON.stringify(answers));
