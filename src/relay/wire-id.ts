import type { Effect } from "./effect.ts";

/** Stands for an effect where its id does not fit. The same on every attempt, and different for every effect. */
export const digestId = ({ digest }: Pick<Effect, "digest">): string => `sha256-${digest}`;

/**
 * The id by which the other side recognizes an effect: its own id if that fits, and its digest otherwise. Two tenants may use the
 * same id, so an effect of a tenant always has its digest. Of two producers with the same id, the second has its digest.
 *
 * The relay logs a warning with the id before it sends that second effect. The effects of a replay such as `billing#fix`
 * count as effects of `billing`.
 */
export const wireId = (
  effect: Pick<Effect, "id" | "tenant" | "digest" | "sharesId">,
  fits: (id: string) => boolean,
): string =>
  effect.tenant === "" && effect.sharesId !== true && fits(effect.id) ? effect.id : digestId(effect);
