import type { Message } from "../../message/message.ts";
import { ReservedPlace } from "../../store/queue/reserved-place.ts";

/** Keeps the place of a webhook in the order of its key, from when its handler begins until the webhook is applied or stored. */
export class OpenRequest {
  /** Set once its handler has begun. */
  place: ReservedPlace | undefined;
  readonly message: Message;
  /** The `KeyTurn` that it has taken over. Nothing else may end that turn. */
  keptTurn: { end(): void } | undefined;
  #hasEnded = false;

  constructor(message: Message) {
    this.message = message;
  }

  begin(): void {
    this.place ??= new ReservedPlace();
  }

  /** Keeps the key after a failure. Otherwise the next request would run before it can find this webhook stored. */
  keepKey(turn: { end(): void }): void {
    if (this.#hasEnded) turn.end();
    else this.keptTurn = turn;
  }

  /** Lets later webhooks go on. Never rejects. */
  end(): Promise<void> | undefined {
    this.#hasEnded = true;
    this.keptTurn?.end();
    return this.place?.release();
  }
}
