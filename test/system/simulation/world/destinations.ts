import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { Random } from "../../../../examples/demo/random.ts";
import { now, type DestinationName, type EffectBody } from "../protocol.ts";
import { effectName, type Journal } from "./journal.ts";

/**
 * `hanging`: takes effects and does not answer. `down`: fails all calls. `busy`: asks some callers to wait. A number: answers odd
 * effects with this status, and accepts the others.
 */
export type Mood = "well" | "hanging" | "down" | "busy" | 400 | 403 | 500 | 502;

/** The servers to which the relay sends. */
export class Destinations {
  readonly moods: Record<DestinationName, Mood> = { mail: "well", bank: "well" };
  readonly #unanswered: Record<DestinationName, ServerResponse[]> = { mail: [], bank: [] };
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
    for (const response of this.#unanswered[destination].splice(0)) response.end();
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  #answer(effect: EffectBody, { headers }: IncomingMessage, response: ServerResponse): void {
    const mood = this.moods[effect.destination];
    const status = this.#statusOf(mood, effect);
    const [key, process] = [String(headers["idempotency-key"]), Number(headers["x-process"])];
    this.#journal.calls.push({ effect, key, process, at: now(), status });
    this.#journal.note(
      `${effectName(effect)} from process ${process}: ${mood === "hanging" ? "no answer" : status}`,
      effect.of,
    );
    response.writeHead(status, status === 429 ? { "retry-after": "1" } : {});
    if (mood === "hanging") this.#unanswered[effect.destination].push(response);
    else setTimeout(() => response.end(), this.#random.whole(0, 15));
  }

  #statusOf(mood: Mood, { odd }: EffectBody): number {
    if (typeof mood === "number") return odd ? mood : 200;
    if (mood === "busy") return this.#random.chance(0.2) ? 429 : 200;
    return mood === "down" ? 500 : 200;
  }
}
