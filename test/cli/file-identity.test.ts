import assert from "node:assert/strict";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import test from "node:test";
import { beginningOf, beginningOfStream } from "../../src/cli/input/file-identity.ts";

test("a pipe that hands over half a line is read until the line is complete, and loses nothing", async () => {
  const pipe = new PassThrough();
  pipe.write('{"id":');
  setImmediate(() => {
    pipe.write('"1"}\n{"id"');
    setImmediate(() => pipe.end(':"2"}'));
  });
  const { beginning, whole } = await beginningOfStream(pipe);
  assert.equal(Buffer.from(beginning).toString(), '{"id":"1"}\n{"id"');
  assert.equal((await buffer(whole)).toString(), '{"id":"1"}\n{"id":"2"}');
});

test("a stream without a line's end is its own beginning", async () => {
  for (const text of ["", '{"id":"1"}']) {
    const { beginning, whole } = await beginningOfStream(
      Readable.from(text === "" ? [] : [Buffer.from(text)]),
    );
    assert.equal(Buffer.from(beginning).toString(), text);
    assert.equal((await buffer(whole)).toString(), text);
  }
});

test("a first line of several MiB belongs to the beginning of a file", () => {
  const file = Buffer.from(`{"pad":"${"x".repeat(3_000_000)}"}\n{}`);
  assert.equal(beginningOf(file).length, file.length);
  assert.ok(beginningOf(Buffer.from("{}\n".repeat(1_000_000))).length < 2_000_000);
});
