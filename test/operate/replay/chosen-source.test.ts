import assert from "node:assert/strict";
import { test } from "node:test";
import { createMessage, type Delivery, type Intake, type Source } from "../../../src/index.ts";
import { chosenSource } from "../../../src/operate/replay/chosen-source.ts";
import { until } from "../../support/wait.ts";

const delivery = (id: string): Delivery => ({
  received: createMessage({ producer: "shop", id, payload: "{}" }),
  redelivered: false,
});

test("a replay goes on and ends after its source could not acknowledge what is left out", async () => {
  const [known, first, second] = [delivery("known"), delivery("first"), delivery("second")];
  const source: Source = {
    name: "memory",
    async start(intake) {
      void intake.deliver([known, first]);
      void intake.deliver([second]);
      intake.end();
    },
    settle: () => Promise.reject(new Error("channel closed")),
    stop: async () => undefined,
    close: async () => undefined,
  };
  const seen: unknown[] = [];
  const intake: Pick<Intake, "deliver" | "warn" | "end"> = {
    deliver: async (deliveries) => void seen.push(...deliveries),
    warn: (text, cause) => void seen.push(`${text}: ${(cause as Error).message}`),
    end: () => void seen.push("end"),
  };
  await chosenSource(source, {
    choose: async (messages) => messages.map(({ id }) => (id === "known" ? "unknown" : "take")),
    onChoice: () => undefined,
  }).start(intake as Intake);
  await until(() => seen.includes("end"));
  const warning = "Messages that the replay leaves out were not acknowledged: channel closed";
  assert.deepEqual(seen, [warning, first, second, "end"]);
});
