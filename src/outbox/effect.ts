/** Something to send after the transaction commits: a mail, a request, a message. */
export interface EffectInput {
  /**
   * The effect's id, 1 to 1,024 bytes. Asking again with the same id adds nothing, and the receiver recognises a second
   * delivery by it. Derive it from your data (`receipt/${order}`), so that a transaction that runs again uses the same id.
   */
  readonly id: string;
  /** The name of a destination of your consumer, 1 to 128 bytes. */
  readonly destination: string;
  /** The body: bytes, a string (sent as UTF-8), or `null` for none. Give either this or `json`. Either may have up to 32 MiB. */
  readonly payload?: Uint8Array | string | null | undefined;
  /**
   * The body as a value that is sent as JSON, with the content type `application/json`. Values that JSON cannot hold, such as
   * a Map or NaN, are refused.
   */
  readonly json?: unknown;
  /**
   * Effects with the same tenant, key and destination are sent in order, one after another. `null`: it has no key. Default: none, but a
   * handler's delayed effect for a route gets the key of the handler's message.
   *
   * @remarks
   * That key is not inherited if the effect is for another tenant. In `handleBatch`, a delayed effect for a route must have `key` if any
   * message of its tenant has a key. Otherwise the call throws `invalid-effect`.
   */
  readonly key?: string | null | undefined;
  /** The effect's type, such as `receipt.requested`. */
  readonly type?: string | undefined;
  /**
   * Sent as the CloudEvents attribute `time`. By it, a receiver knows a copy that comes after its id was deleted. Default: when
   * the effect is due.
   */
  readonly time?: Date | undefined;
  /**
   * Headers to send, up to 64 KiB together. A broker does not get those that it uses itself, such as `CC`, `x-death` and `Nats-…`.
   */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The tenant that it belongs to, or `""` for none. Default: the message's tenant in a handler's own outbox, and `""` outside handlers. */
  readonly tenant?: string | undefined;
  /**
   * Wait at least this many milliseconds before sending. Later effects with the same key wait too, except for a route destination. A
   * negative delay means now. More than 30 years either way is refused, because that is a wrong unit.
   */
  readonly delayMs?: number | undefined;
  /**
   * Do not send the effect before this time. It works as `delayMs` does, so give only one of them. A time in the past means now.
   *
   * @remarks
   * The clock of your process turns the date into a delay. In a test, that is `kit.now()`.
   */
  readonly notBefore?: Date | undefined;
  /** Do not send the effect later than this many milliseconds after the request. It includes the delay, so it must be longer. Default: no limit. */
  readonly lifetimeMs?: number | undefined;
}

/** A message that one of the consumer's own routes gets at a later time. */
export interface TimerInput extends Omit<EffectInput, "delayMs"> {
  /** The timer's id, 1 to 1,000 bytes. Derive it from your data (`reminder/${visit}`), so that a later call finds the timer. */
  readonly id: string;
  /** The name of a destination that is a route, such as `remind: { route: "remind" }`. */
  readonly destination: string;
  /** When the timer runs. A time in the past means now. */
  readonly notBefore: Date;
}

/** Which effect to cancel. */
export interface EffectTarget {
  /** The name of its destination. */
  readonly destination: string;
  /** The id that it was requested with. */
  readonly id: string;
  /** The tenant that it belongs to. The default is the same as for `send`. */
  readonly tenant?: string | undefined;
  /** Who requested it. Default: the producer of this outbox. */
  readonly producer?: string | undefined;
}

/** The result of `send`. */
export interface SentEffect {
  /** The effect's id. */
  readonly id: string;
  /** False if the same effect was asked for before. Nothing was added then. */
  readonly fresh: boolean;
}
