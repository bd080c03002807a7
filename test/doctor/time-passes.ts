import type pg from "pg";

/** Makes all that waits ten minutes older. The pool's search path must begin with the inbox's schema. */
export async function letTimePass(pool: pg.Pool): Promise<void> {
  const columns = {
    waiting: ["stored_at", "due_at", "last_failed_at"],
    effect_bundle: ["requested_at"],
    attempt: ["at"],
    slot: ["taken_at"],
    decision: ["decided_at"],
    quarantine: ["decided_at"],
  };
  for (const [table, names] of Object.entries(columns))
    await pool.query(
      `update ${table} set ${names.map((name) => `${name} = ${name} - interval '10 minutes'`).join()}`,
    );
}
