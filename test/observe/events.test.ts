import assert from "node:assert/strict";
import { test } from "node:test";
import { listened, publish, subscribe } from "../../src/observe/events.ts";

test("every listener hears an event until it stops, whatever another one throws", async (t) => {
  const warned = t.mock.method(console, "error", () => undefined);
  const heard: string[] = [];
  const stops = [
    subscribe("relay-sending", () => {
      throw new Error("broken");
    }),
    subscribe("relay-sending", () => Promise.reject(new Error("broken later")) as never),
    subscribe("relay-sending", ({ destination, size }) => void heard.push(`${destination} ${size}`)),
  ];
  publish("relay-sending", { destination: "kafka:payments", size: 2 });
  assert.deepEqual(heard, ["kafka:payments 2"]);
  // An unhandled rejection would fail this test.
  await new Promise(setImmediate);
  assert.equal(warned.mock.callCount(), 1, "one line a minute");
  for (const stop of stops) stop();
  assert.equal(listened("relay-sending"), false);
  publish("relay-sending", { destination: "kafka:payments", size: 2 });
  assert.equal(heard.length, 1);
});
