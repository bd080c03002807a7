import { versions } from "../../../src/index.ts";
import { payment } from "../shop.ts";
import type { Fill } from "../writer/filling.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "the version of an entity"({ outcome }) {
    const protect = versions({ entity: () => "sku-1", version: ({ id }) => id });
    await outcome("prices", payment("5"), { protect });
  },
  async "a kept result"({ route }) {
    await route("results", { keepResults: true, handler: () => ({ invoice: 17 }) }).process(
      payment("result"),
    );
  },
};
