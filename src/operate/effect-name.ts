import { isDerivedEffectId } from "../outbox/effect-id.ts";
import type { Explanation } from "./explain.ts";

/** What tells people which message or effect this is. */
export interface Labels {
  readonly type?: string | undefined;
  readonly key?: string | undefined;
}

/** The type and the key, from whichever table still has them. */
export function labelsOf(one: Explanation): Labels {
  const row =
    one.waiting ?? one.content ?? (one.effectHistory ?? one.history)?.at(-1) ?? one.quarantined.at(-1);
  return { type: row?.type, key: row?.key };
}

/** An id that the inbox has made is a hash. So such an effect is called `receipt for 4711`, or without a type and a key, `Effect 1`. */
export function effectName(id: string, { type, key }: Labels): string {
  if (!isDerivedEffectId(id)) return id;
  return `${type || `Effect ${Number(id.slice(33)) + 1}`}${key ? ` for ${key}` : ""}`;
}
