import type { Home } from "../../store/many-schemas/home.ts";
import type { Store } from "../../store/store.ts";
import type { Watched } from "./choose.ts";
import type { Original } from "./originals.ts";
import type { ReplayTarget } from "./policy.ts";

/** What a declared consumer states, and what its replay therefore does not infer. */
export interface Declared {
  /** The schema `inbox`, if the consumer has many schemas. */
  readonly home: Home | undefined;
  readonly allowDoubts: boolean | undefined;
  readonly allowMissingSchema: boolean | undefined;
}

/** What a replay must know beyond its options. A declared consumer states it, and the lower-level calls infer it. */
export interface ReplayBasis {
  readonly declared?: Declared;
  /** Resolves with the schema `inbox`, if the store's schema is one of many. */
  homeOf(store: Store, consumer: string | undefined): Promise<Home | undefined>;
  /** Makes the chooser of the policy. Also resolves with the originals, to which it may add what it infers. */
  chooserFor(
    store: Store,
    target: ReplayTarget,
    found: { readonly originals: readonly Original[]; readonly home: Home | undefined },
  ): Promise<Watched & { readonly originals: readonly Original[] }>;
}
