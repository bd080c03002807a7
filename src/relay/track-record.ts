import { errorToLog } from "../message/error-text.ts";
import { showValue } from "../util/show-value.ts";
import { publish } from "../observe/events.ts";
import { withoutText, type Log } from "../observe/log.ts";
import { RecentOutcomes } from "../queue/recent-outcomes.ts";
import type { StoreFacts } from "../store/connection.ts";
import type { Verdict } from "../store/effects/settle.ts";
import { errorShape } from "../store/error-shape.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import type { DestinationHealth } from "./destination-health.ts";
import { printedCommand } from "../message/printed-command.ts";

/** What became of a destination's effects since the relay started: for its health, and for the log. */
export class TrackRecord {
  readonly #destination: string;
  readonly #log: Log;
  readonly #store: StoreFacts;
  readonly #recent = new RecentOutcomes();
  #sent = 0;
  #failed = 0;
  #lastSentAt: number | undefined;
  #lastError: string | undefined;

  constructor(destination: string, log: Log, store: StoreFacts) {
    this.#store = store;
    this.#destination = destination;
    this.#log = log;
  }

  health(): Pick<DestinationHealth, "sent" | "failed" | "lastSentMs" | "lastError"> {
    return {
      sent: this.#sent,
      failed: this.#failed,
      lastSentMs: this.#lastSentAt === undefined ? undefined : performance.now() - this.#lastSentAt,
      lastError: this.#lastError,
    };
  }

  eraseError(): void {
    this.#lastError &&= "erased";
  }

  /** Whether nearly all recent effects failed. */
  get failing(): boolean {
    return this.#recent.failing() !== undefined;
  }

  /** Counts an attempt, and logs it if it failed. `cause`: the destination's error, if it was called. */
  add(
    taken: TakenMessage,
    { outcome, action, code = "", status, error = "" }: Verdict,
    cause?: unknown,
  ): void {
    if (outcome === undefined) return;
    if (outcome === "expired") return this.#expired(taken, error);
    if (outcome === "sent") {
      this.#sent++;
      this.#lastSentAt = performance.now();
      this.#lastError = undefined;
      this.#recent.applied(taken);
      return;
    }
    // With a status, the text is what the destination answered. It may quote the payload.
    const why = status === undefined ? whyOf(error) : `it answered ${status}`;
    this.#failed++;
    this.#lastError = why;
    this.#recent.failed(taken, new Error(why));
    const level = action === "quarantine" ? "error" : "warn";
    const next = {
      schedule: "It will be sent again.",
      settle: "Its endpoint is gone, so it is discarded.",
      quarantine: `It waits for a decision. See: ${printedCommand(this.#store.schema, "quarantine list")}`,
    }[action];
    const name = this.#nameOf();
    const logged = status === undefined && cause !== undefined ? this.#logged(why, cause) : why;
    this.#log.repeated(
      level,
      `${name} ${action} ${status ?? errorShape(code, error).group}`,
      `${name} did not accept the effect ${effectNamed(taken)}: ${logged}. ${next}`,
    );
  }

  /** Warns, before an effect is sent, that its idempotency key is not its id. */
  sharesId({ id, producer }: TakenMessage): void {
    const name = this.#nameOf();
    const text = `The effect ${showValue(id)} of ${showValue(producer)} goes to ${name} under another idempotency key, because another producer has used its id. If both mean one effect, give both outboxes the same producer. If not, use different ids.`;
    this.#log.repeated("warn", `${name} shares ids with ${producer}`, text);
  }

  /** The destination, or one of its recipients, gets nothing for some time. */
  paused(forMs: number, error: unknown, recipient?: string): void {
    publish("relay-destination", {
      destination: this.#destination,
      recipient,
      state: "paused",
      forMs,
      error,
    });
    this.#lastError ??= whyOf(error);
    const name = this.#nameOf(recipient);
    const seconds = (forMs / 1_000).toFixed(1);
    const logged = this.#logged(this.#lastError, error);
    this.#log.repeated(
      "warn",
      `${name} paused`,
      `The relay backs off from ${name} for ${seconds} s: ${logged}.`,
    );
  }

  /** It answers again. */
  back(recipient?: string): void {
    publish("relay-destination", { destination: this.#destination, recipient, state: "back" });
    const name = this.#nameOf(recipient);
    this.#log.repeated("warn", `${name} back`, `${name} answers again.`);
  }

  #expired(taken: TakenMessage, doubt: string): void {
    const name = this.#nameOf();
    const text = `The effect ${effectNamed(taken)} for ${name} has expired. ${doubt || "It was not sent."}`;
    this.#log.repeated(doubt === "" ? "warn" : "error", `${name} expired ${doubt}`, text);
  }

  #logged(text: string, error: unknown): string {
    return this.#store.sealer.seals ? withoutText(error) : text;
  }

  #nameOf(recipient?: string): string {
    const name = showValue(this.#destination);
    return recipient === undefined ? name : `${name} (${showValue(recipient, 300)})`;
  }
}

/** For the middle of a line. */
const whyOf = (error: unknown): string => errorToLog(error).replace(/\.$/, "");

const effectNamed = ({ id, tenant }: TakenMessage): string =>
  tenant === "" ? showValue(id) : `${showValue(id)} of the tenant ${showValue(tenant)}`;
