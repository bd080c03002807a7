import { formats, type Consumer } from "../../../src/index.ts";
import type { RouteParts, Shop } from "../shop.ts";

/** Two amounts that JavaScript rounds to the same number. */
export const [largeAmount, nextAmount] = ["9007199254740993", "9007199254740992"];

/** The consumer "treasury". Its route takes a bank's webhooks, which have no key. */
export const openTreasury = ({ consumer }: Shop, handler: Required<RouteParts>["handler"]): Consumer =>
  consumer("treasury", {
    webhook: { verify: false, keepFailed: true },
    format: formats.json({ producer: "bank", idPath: "/id" }),
    retry: { delayMs: 200_000 },
    handler,
  });
