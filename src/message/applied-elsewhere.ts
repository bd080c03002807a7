/** The reason of the `ignored(…)` that `alreadyApplied()` returns. */
export const appliedElsewhere = "it was applied outside the inbox";

/** The header by which the history marks such a message, so that a backfill leaves it out. */
export const appliedElsewhereHeader = "inbox-applied-elsewhere";
