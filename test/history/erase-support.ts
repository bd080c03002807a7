import type pg from "pg";

export const ann = { by: "ann", why: "request of 3 May" };
export const email = "jane@example.com";
export const manySchemas = {
  schema: ({ tenant }: { tenant: string }) => `tenant_${tenant}`,
  schemas: "tenant_*",
};

/** The tables of all schemas but `public` that hold a text, in a column or in a payload. */
export async function leftIn(pool: pg.Pool, text: string): Promise<readonly string[]> {
  const { rows } = await pool.query<{ name: string }>(
    `select table_schema || '.' || table_name as name from information_schema.tables
      where table_type = 'BASE TABLE' and table_schema !~ '^(pg_|information_schema|public)' order by 1`,
  );
  const each = rows.map(
    ({ name }) =>
      `select '${name}' as name from ${name} r where strpos(r::text, $1) > 0 or strpos(r::text, $2) > 0`,
  );
  const values = [text, Buffer.from(text).toString("hex")];
  const found = await pool.query<{ name: string }>(`${each.join(" union ")} order by 1`, values);
  return found.rows.map(({ name }) => name);
}
