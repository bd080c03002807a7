import type { Permits } from "../../util/permits.ts";
import type { Store } from "../../store/store.ts";

/** The same store, whose transactions wait for a permit. So the runs of all schemas together use as many lanes as one. */
export const shareLanes = (store: Store, lanes: Permits): Store => ({
  ...store,
  async begin(name, options) {
    const giveBack = await lanes.take();
    try {
      const tx = await store.begin.call(this, name, options);
      return {
        ...tx,
        commit: () => tx.commit().finally(giveBack),
        rollback: (reason) => tx.rollback(reason).finally(giveBack),
      };
    } catch (error) {
      giveBack();
      throw error;
    }
  },
});
