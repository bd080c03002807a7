import assert from "node:assert/strict";
import test from "node:test";
import { again, type Again } from "../../src/relay/answer.ts";
import { answerOfError } from "../../src/relay/failure.ts";
import { Pause } from "../../src/relay/pause.ts";

const effectOf = (tenant: string, n: number) => ({
  digest: `${tenant} ${n}`,
  tenant,
  attempts: 0,
  deferrals: 0,
});
const failure = (code: string) => answerOfError(Object.assign(new Error("no"), { code })) as Again;

test("a few tenants that fail pause no destination, until the working tenant fails or has been quiet for a minute", () => {
  for (const [tenant, now] of [
    ["working", 1_000],
    ["down", 60_000],
  ] as const) {
    const pause = new Pause(5, 60_000);
    pause.answered(effectOf("working", 0), 0);
    for (let n = 0; n < 20; n++)
      pause.failed(effectOf("down", n), failure("ECONNREFUSED"), { startedAt: 1, now: 1 });
    assert.deepEqual([pause.isOn, pause.isPartial], [false, true]);
    pause.failed(effectOf(tenant, 1), failure("ECONNREFUSED"), { startedAt: now, now });
    assert.equal(pause.isOn, true);
  }
});

test("a refused connection and the timeouts of two effects are an outage, and a dead domain is not", () => {
  const ofTwo = (code: string, pause = new Pause(5, 60_000)) =>
    [1, 2].map((n) => pause.isOutage(effectOf("", n), failure(code), n));
  assert.deepEqual(
    ["ECONNREFUSED", "ETIMEDOUT", "ENOTFOUND", "ECONNRESET"].map((code) => ofTwo(code)),
    [
      [true, true],
      [false, true],
      [false, false],
      [false, false],
    ],
  );
});

test("429 is no outage if the program says that the effect is at fault", () => {
  const isOutage = (how: object) => new Pause(5, 60_000).isOutage(effectOf("", 1), again("429", how), 0);
  assert.deepEqual([isOutage({ status: 429 }), isOutage({ status: 429, fault: "effect" })], [true, false]);
});
