import { InboxError } from "../errors.ts";
import { parseEffectJson } from "../message/large-integers.ts";
import { jsonExcess } from "../util/json-limits.ts";
import { showValue } from "../util/show-value.ts";
import { decodeUtf8, withoutByteOrderMark } from "../message/utf8.ts";
import { digestToSend } from "../store/converted-effect.ts";
import { familyDigest } from "../store/effects/shared-ids.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import type { AsJson } from "./as-json.ts";

/** An effect as its destination gets it. `Json`: the type of the `json` that it was requested with. */
export interface Effect<Json = unknown> {
  /** The destination's name. */
  readonly destination: string;
  /** The tenant, or `""` for none. */
  readonly tenant: string;
  /** Who produced it. */
  readonly producer: string;
  /** The same on every attempt. The receiving side recognizes copies by it. */
  readonly id: string;
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** The time that is sent with it, if any. */
  readonly time: Date | undefined;
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body, or `null` for none. */
  readonly payload: Uint8Array | null;
  /** 32 hex digits that stand for destination, tenant, producer and id. Use it where these do not fit. */
  readonly digest: string;
  /** With `sendsIdAsKey`: whether an effect of another producer has used this id here. Then use `digest` as the key. */
  readonly sharesId?: boolean | undefined;
  /** Milliseconds since it was requested, by the database's clock. */
  readonly waitedMs: number;
  /** Which attempt this is, from 1. An attempt whose process died may be missing. */
  readonly attempt: number;
  /** The payload as strict UTF-8, `null` for none. Throws `malformed` for other bytes. */
  text(): string | null;
  /** The payload through JSON.parse, `null` for none. An integer that would lose digits is a string. Throws `malformed`. */
  json(): AsJson<Json>;
}

/** An effect in the hands of a relay. */
export interface TakenEffect extends TakenMessage {
  readonly sharesId?: boolean | undefined;
}

/** The same for effects that must stay in order: those of one tenant with the same key. */
export const orderOf = ({ tenant, key, digest }: Pick<TakenMessage, "tenant" | "key" | "digest">): string =>
  // A tenant never contains NUL.
  key === undefined ? digest : `${tenant}\0${key}`;

/** Kept beside the effects, because a destination gets all that is on them. */
const origins = new WeakMap<Effect, string>();

/** Returns the `origin` that an effect was stored with, if any. */
export const originOf = (effect: Effect): string | undefined => origins.get(effect);

/** The effects for which the default `recipientOf` has said that the tenant alone names the recipient. Wrappers pass only its name on. */
export const namedByTenant = new WeakSet<Effect>();

export function effectOf(destination: string, taken: TakenEffect): Effect {
  const { id, payload, sharesId = false } = taken;
  const text = (): string | null => {
    if (payload === null) return null;
    const decoded = decodeUtf8(payload);
    if (decoded === undefined) throw malformed(id, "UTF-8");
    return decoded;
  };
  const effect: Effect = {
    destination,
    tenant: taken.tenant,
    producer: taken.producer,
    id,
    key: taken.key,
    type: taken.type,
    time: taken.time,
    headers: taken.headers,
    payload,
    digest: sharesId ? familyDigest(destination, taken) : digestToSend(destination, taken),
    sharesId,
    waitedMs: taken.waitedMs,
    attempt: taken.attempts + taken.deferrals + 1,
    text,
    json() {
      // The error of JSON.parse quotes the payload.
      const json = parseEffectJson(withoutByteOrderMark(text() ?? "null"));
      if (json !== undefined) return json;
      const excess = jsonExcess(text() ?? "");
      throw malformed(id, excess === undefined ? "JSON" : `parsed, because ${excess}`);
    },
  };
  if (taken.origin !== undefined) origins.set(effect, taken.origin);
  return effect;
}

const malformed = (id: string, format: string): InboxError =>
  new InboxError("malformed", `The payload of effect ${showValue(id)} is not ${format}.`);
