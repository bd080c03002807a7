import { echoOf, type Hidden } from "../../src/message/hidden.ts";
import type { Store } from "../../src/store/store.ts";

/** The same store, as a consumer with these options would have made it. */
export const hiding = (store: Store, hidden: Hidden): Store => ({
  ...store,
  hidden,
  hiddenEcho: echoOf(hidden),
});
