// Some vendors send test events to the live endpoint, with the live signature. A route judges the mode each time it is about to handle a
// message, and not when its format reads one. So the rule also holds for stored messages, retries, replays and calls from code.
import { InboxError, unlessThrown } from "../../errors.ts";
import type { Message } from "../message.ts";

/** For a vendor that sends test events to live endpoints. */
export interface ModeOption {
  /**
   * `true` in production: test events are ignored. `false` elsewhere: test events are handled, and Stripe's live events go to quarantine.
   * Default: a test event of Shopify, or of an account that is connected to yours at Stripe, goes to quarantine.
   *
   * @remarks
   * Those entries have the code `wrong-mode`. Set this option and retry them, and the route ignores or handles them. Shopify does not mark
   * live events, so with `false` a route handles all of its events.
   */
  readonly livemode?: boolean | undefined;
}

/** `test`: only an endpoint for tests gets such an event. `stray-test`: a live endpoint gets it too. */
export type Mode = "live" | "test" | "stray-test";

/** How a format tells test events from live ones. */
export interface Modes extends ModeOption {
  /** The vendor's name, as its preset has it. */
  readonly vendor: string;
  /** Returns `undefined` for an event that does not say. */
  readonly modeOf: (message: Message) => Mode | undefined;
}

/** Returns `true` to ignore a message, `false` to handle it, or the reason why it must go to quarantine. */
export type ModeJudge = (message: Message) => boolean | InboxError;

/** Returns the payload's JSON, or `undefined` if it is not JSON. */
export const eventIn = (message: Message): unknown => unlessThrown(() => message.json());

/** Returns the modes of the first format that states `livemode`, or else of the first that has modes. */
export function modesOf(
  formats: readonly ({ readonly modes?: Modes | undefined } | undefined)[],
): Modes | undefined {
  const all = formats.flatMap((format) => format?.modes ?? []);
  return all.find(({ livemode }) => livemode !== undefined) ?? all[0];
}

/** Makes the judge of a route. */
export const judgeBy =
  ({ vendor, livemode, modeOf }: Modes): ModeJudge =>
  (message) => {
    const mode = modeOf(message);
    if (mode === undefined) return false;
    if (mode === "live") return livemode === false && new InboxError("wrong-mode", liveText);
    return livemode ?? (mode === "stray-test" && new InboxError("wrong-mode", strayText(vendor)));
  };

const liveText =
  "This is a live event, but its route has livemode: false. If this is production, write livemode: true, and retry the entry.";

const strayText = (vendor: string): string =>
  `This is a test event, which its vendor also sends to live endpoints. Add one of these lines to ${vendor}({ … }) or ` +
  `formats.${vendor}({ … }), and retry the entry:\n` +
  "  livemode: true, // Ignore test events. For production.\n" +
  "  livemode: false, // Handle test events.";
