import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { Random } from "../../../../examples/demo/random.ts";
import { now, type DestinationName, type EffectBody } from "../protocol.ts";
import { effectName, type Journal } from "./journal.ts";

/**
 * `hanging`: carries effects out, and answers only when its mood changes. `silent`: neither carries them out nor answers. `down`: fails
 * all calls. `confused`: carries effects out, and answers 500. `busy`: asks some callers to wait for a second. `closed`: asks all to wait for an hour. `dropping`: closes some connections
 * without doing anything. A number: answers odd effects with this status, and accepts the others.
 */
export type Mood =
  | "well"
  | "hanging"
  | "silent"
  | "down"
  | "confused"
  | "busy"
  | "closed"
  | "dropping"
  | 400
  | 403
  | 500
  | 502;

/** Whether no call is confirmed in this mood. */
export const isOut = (mood: Mood): boolean =>
  ["hanging", "silent", "down", "confused"].includes(String(mood));

/** The servers to which the relay sends. */
export class Destinations {
  readonly moods: Record<DestinationName, Mood> = { mail: "well", bank: "well" };
  readonly #unanswered: Record<DestinationName, (() => void)[]> = { mail: [], bank: [] };
  readonly #server = createServer((request, response) => {
    // A process can die in the middle of its request.
    json(request).then(
      (effect) => this.#answer(effect as EffectBody, request, response),
      () => response.destroy(),
    );
  });
  readonly #journal: Journal;
  readonly #random: Random;

  constructor(journal: Journal, random: Random) {
    this.#journal = journal;
    this.#random = random;
  }

  /** Resolves with the URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  become(destination: DestinationName, mood: Mood): void {
    this.moods[destination] = mood;
    for (const end of this.#unanswered[destination].splice(0)) end();
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  #answer(effect: EffectBody, { headers }: IncomingMessage, response: ServerResponse): void {
    const mood = this.moods[effect.destination];
    const status = this.#statusOf(mood, effect);
    const [key, process] = [String(headers["idempotency-key"]), Number(headers["x-process"])];
    const arrived = status === 200 || mood === "confused";
    this.#journal.calls.push({ effect, key, process, at: now(), status, arrived });
    this.#journal.note(
      `${effectName(effect)} from process ${process}: ${status}, because it is ${mood}`,
      effect.of,
    );
    const wait = { "retry-after": mood === "closed" ? "3600" : "1" };
    const end = (): void =>
      void (status === 0 ? response.destroy() : response.writeHead(status, status === 429 ? wait : {}).end());
    if (mood === "hanging" || mood === "silent") this.#unanswered[effect.destination].push(end);
    else setTimeout(end, this.#random.whole(0, 15));
  }

  #statusOf(mood: Mood, { odd }: EffectBody): number {
    if (typeof mood === "number") return odd ? mood : 200;
    if (mood === "busy") return this.#random.chance(0.3) ? 429 : 200;
    if (mood === "dropping") return this.#random.chance(0.3) ? 0 : 200;
    return { well: 200, hanging: 200, silent: 0, down: 500, confused: 500, closed: 429 }[mood];
  }
}
