import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { again, sent } from "../../src/relay/answer.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, startRelay, until } from "./support.ts";

const retry = { delayMs: 5, maxDelayMs: 5, maxAttempts: 1_000 };
const forbidden = again("HTTP 403", { fault: "destination" });

// With a period above a second, a relay gives back what it may not send at once.
const limits = {
  "a tenant's limit": { maxPerTenant: 5 },
  "a tenant's slow limit": { maxPerTenant: 1, perMs: 1_000 },
  "a destination's limit": { max: 1, perMs: 1_200 },
};

describe("old effects that fail again and again leave others a share of", { concurrency: true }, () => {
  for (const [name, rateLimit] of Object.entries(limits))
    for (const batches of [false, true])
      test(`${name}${batches ? ", with batches" : ""}`, async (t) => {
        const place = await testOutbox(t);
        const bad = ["a", "b", "c", "d"].map((key) => effect(`bad-${key}`, { key }));
        // src/relay/rate-limit.ts: a long line behind a failing effect can still hold others up under `max`.
        const length = "maxPerTenant" in rateLimit ? 800 : 1;
        const behind = Array.from({ length }, (_, n) => effect(`behind-${n}`, { key: "abcd"[n % 4] }));
        const good = [0, 1, 2].map((n) => effect(`good-${n}`, { key: "good" }));
        await place.commit((tx) => place.outbox.sendAll(tx, [...bad, ...behind, ...good]));
        const arrived: string[] = [];
        let failsOnce = true;
        const answer = ({ id }: Effect) => {
          if (id.startsWith("bad")) return forbidden;
          if (id !== "good-1" || !failsOnce) return (arrived.push(id), sent());
          failsOnce = false;
          return again("HTTP 500");
        };
        const deliver = batches
          ? { deliverBatch: async (all: readonly Effect[]) => all.map(answer), maxBatch: 10 }
          : { deliver: async (one: Effect) => answer(one) };
        await startRelay(t, place, { there: { ...deliver, rateLimit, retry } });
        await until(
          () => arrived,
          ({ length }) => length >= 3,
        );
        assert.deepEqual(arrived, ["good-0", "good-1", "good-2"]);
      });
});
