import assert from "node:assert/strict";
import test from "node:test";
import { errorsOfEach } from "../support/compile-examples.ts";
import { releasedExamples } from "./released-examples.ts";

const notInstalled =
  /^Cannot find module '(twilio'|(@confluentinc|@platformatic|@sendgrid|@paddle|@adyen|\.)\/)/;

test("the examples in the documents of all releases compile under strict", () => {
  const examples = releasedExamples();
  assert.equal(examples.length, 373);
  const errors = errorsOfEach(examples.map(({ program }) => program));
  const unexpected = examples.flatMap(({ name, untyped }, i) =>
    errors[i]!.filter((text) => !notInstalled.test(text) && !untyped?.test(text)).map(
      (text) => `${name}: ${text}`,
    ),
  );
  assert.deepEqual(unexpected, []);
});
