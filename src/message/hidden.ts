import { echoPattern } from "./hide-echo.ts";
import { pointerTree } from "./json-pointer.ts";

/** What a consumer hides from operators. Its store carries this to every part that shows or logs something. */
export interface Hidden {
  readonly redact?: readonly string[] | undefined;
  readonly redactHeaders?: readonly string[] | undefined;
  /** Whether a message or an effect is that consumer's. What others hide is unknown, so their payloads are not shown. Default: all are. */
  readonly owns?: ((item: Owned) => boolean) | undefined;
  /** Makes it own the messages of a consumer that its replay has built. */
  readonly adopt?: ((rebuilt: string) => void) | undefined;
}

/** Whose a message or an effect is. */
export type Owned = { readonly [Part in "consumer" | "destination" | "producer"]?: string | undefined };

/** What a command or a console hides if it was given no consumer. */
export const withoutConsumer: Hidden = { owns: () => false };

/** Whether the payload of a message or an effect may be shown and repaired. */
export const isOwn = (hidden: Hidden | undefined, item: Owned): boolean => hidden?.owns?.(item) ?? true;

/** The option of `postgres` by which a consumer gives its store a `Hidden`. A destination finds that in its context. */
export const ownHidden: unique symbol = Symbol.for("transactional-inbox.own-hidden") as never;

/** Returns the `echoPattern` of the hidden fields, if there are any. */
export const echoOf = ({ redact = [] }: Hidden = {}): RegExp | undefined =>
  redact.length > 0 ? echoPattern(pointerTree(redact, "redact")) : undefined;
