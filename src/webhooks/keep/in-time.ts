import { beginUntil, notInTime } from "../../inbox/calls/begin-limit.ts";
import type { Processed } from "../../inbox/outcome.ts";
import type { ReceiverCallOptions } from "../../inbox/routing/call-options.ts";
import { isRejected, type Message, type Received } from "../../message/message.ts";
import { BusyKeys } from "./busy-keys.ts";
import { keepRule } from "./keep-rule.ts";
import type { HttpReceiverOptions, ReceiverSettings } from "../http-options.ts";
import type { AnyRequest } from "../read/served-request.ts";
import type { WaitingRequests } from "./waiting-requests.ts";

/** Processes the messages of a request with these options, and resolves with their outcomes. */
export type ProcessAll = (call: ReceiverCallOptions) => Promise<readonly Processed[]>;

const isMessage = (received: Received): received is Message => !isRejected(received);

/** Sees to it that a webhook begins or is stored before its sender gives up. */
export class InTime<Data> {
  readonly #inbox: HttpReceiverOptions<Data>["inbox"];
  readonly #settings: ReceiverSettings;
  readonly #waiting: WaitingRequests<Data>;
  readonly #keys: BusyKeys;

  constructor(
    options: HttpReceiverOptions<Data>,
    settings: ReceiverSettings,
    waiting: WaitingRequests<Data>,
  ) {
    const { inbox } = options;
    this.#inbox = inbox;
    this.#settings = settings;
    this.#waiting = waiting;
    this.#keys = new BusyKeys((message) => waiting.hasReady(message));
  }

  /** Processes or stores the messages of a request. Resolves with the outcomes to answer with. */
  async settle(all: readonly Received[], request: AnyRequest, process: ProcessAll): Promise<Processed[]> {
    const { keepFailed, keepsCopy } = this.#settings;
    const leave = keepFailed || keepsCopy ? this.#inbox.answers.inHand?.(all) : undefined;
    try {
      const overdue = new AbortController();
      const outcomes = await this.#process(all, request, overdue, process);
      const late = overdue.signal.aborted ? await this.#store(all, outcomes) : undefined;
      const rest = all.flatMap((one, i) => (late?.has(one) === true ? [] : [[one, outcomes[i]!] as const]));
      const ofRest = await this.#waiting.after(rest, request);
      return all.map((one) => late?.get(one) ?? ofRest.shift()!);
    } finally {
      leave?.();
    }
  }

  async #process(
    all: readonly Received[],
    request: AnyRequest,
    overdue: AbortController,
    process: ProcessAll,
  ): Promise<readonly Processed[]> {
    const { source, storeAfterMs } = this.#settings;
    const messages = all.filter(isMessage);
    const [first] = messages;
    if (storeAfterMs === undefined || first === undefined) return process({ source });
    const dueAt = performance.now() + storeAfterMs;
    const { rivals } = this.#waiting;
    if (rivals !== undefined) await rivals.note(request);
    if (rivals?.mayExist === true) return process({ source });
    const leftMs = Math.max(0, dueAt - performance.now());
    let isDue = false;
    const giveUp = (): void => {
      if (isDue && this.#mayStore()) overdue.abort();
    };
    const timers = [
      // Early, because the answers may have to wait for a connection.
      setTimeout(
        () => void Promise.all([rivals?.look(), this.#waiting.lookForWorker(first)]).then(giveUp),
        leftMs / 2,
      ),
      setTimeout(() => {
        isDue = true;
        giveUp();
      }, leftMs),
    ];
    const leave = this.#keys.wait(messages, overdue);
    try {
      const looking = this.#mayStore() && this.#keys.areBehind(messages);
      // The look needs a connection too.
      const ended = new Promise<boolean>((resolve) =>
        overdue.signal.addEventListener("abort", () => resolve(true)),
      );
      if (!(await Promise.race([looking, ended])))
        return await process({ source, [beginUntil]: overdue.signal });
      overdue.abort();
      return all.map(notInTime);
    } finally {
      timers.forEach(clearTimeout);
      leave();
    }
  }

  #mayStore(): boolean {
    const isServed = this.#waiting.rivals?.mayExist !== true && this.#waiting.mayStore();
    return keepRule(this.#settings, { trouble: "late", isServed }).as === "stored";
  }

  /** Stores the messages that have not begun. Resolves with the outcomes of those that are settled now. */
  async #store(
    all: readonly Received[],
    outcomes: readonly Processed[],
  ): Promise<ReadonlyMap<Received, Processed>> {
    const late = all.filter((_, i) => outcomes[i]!.outcome === "busy");
    const messages = late.filter(isMessage);
    const kept = await this.#keys.store(
      messages,
      this.#inbox.accept(late, { source: this.#settings.source }),
    );
    return new Map(late.flatMap((one, i) => (kept[i]!.settle === "ack" ? [[one, kept[i]!] as const] : [])));
  }
}
