import { identityDigest } from "../message/identity.ts";
import { sentKeys, type SentKey } from "../message/key-forms.ts";
import { digestId } from "../message/wire-id.ts";
import type { StoreCore } from "../store/connection.ts";
import { convertedEffectMode } from "../store/converted-effect.ts";
import { familyDigest } from "../store/effects/shared-ids.ts";
import type { Traces } from "../store/explain/find-traces.ts";
import { keyFacts } from "../store/explain/key-facts.ts";

const builtIn = "key of a built-in destination";

/** The idempotency keys of an effect, as its last attempt has sent them. Without a record of that, only its `effect.digest` is certain. */
export async function idempotencyKeysOf(
  store: StoreCore,
  destination: string,
  effect: Traces,
): Promise<readonly SentKey[]> {
  const { forms, sharesId, fingerprintMode } = await keyFacts(store, effect.digest);
  const own = fingerprintMode === convertedEffectMode ? identityDigest(destination, effect) : effect.digest;
  const digest = sharesId === true ? familyDigest(destination, effect) : own;
  const keys = sentKeys(forms ?? "digest", { id: effect.id, tenant: effect.tenant, digest, sharesId });
  // A history may outlast the attempts, and a customer still quotes this key.
  const mayBeBuiltIn = forms === undefined && effect.tenant !== "";
  return mayBeBuiltIn ? [...keys, { field: builtIn, value: digestId({ digest }) }] : keys;
}

/** The labels and values that show the keys to people. */
export const shownKeys = (keys: readonly SentKey[] = []): readonly (readonly [string, string])[] =>
  keys.map(({ field, value }) =>
    // We cannot see what a user's function has made of the digest.
    field === "effect.digest" || field === builtIn
      ? [field, value]
      : ["idempotency key", `${value} (${field})`],
  );
