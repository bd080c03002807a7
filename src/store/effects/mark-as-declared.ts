import type { Statement } from "../statement.ts";

/** Marks the effects that the transaction stores from now on. The default of the column `is_declared` reads this setting. */
export const markAsDeclared: Statement = { text: "set local transactional_inbox.declared_effects = true" };
