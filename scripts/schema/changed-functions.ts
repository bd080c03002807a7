import type pg from "pg";
import { driverFor } from "../../src/store/drivers/detect.ts";
import { nameSchema } from "../../src/store/in-schema.ts";
import { migrateSchema } from "../../src/store/schema/install.ts";
import { releasedSteps } from "../../src/store/schema/released/steps.ts";
import { quoteSchema } from "../../src/store/schema/schema-name.ts";
import type { Step } from "../../src/store/schema/step.ts";
import { version } from "../../src/store/version.ts";
import { functionsPath, type FunctionFile } from "./function-files.ts";

/** A function as the catalog has it. */
interface Installed {
  readonly name: string;
  /** Its arguments and its result. */
  readonly signature: string;
  readonly definition: string;
  readonly comment: string | null;
}

const installedSql = `
select proname as name, format('(%s) returns %s', pg_get_function_arguments(oid), pg_get_function_result(oid)) as signature,
       pg_get_functiondef(oid) as definition, obj_description(oid, 'pg_proc') as comment
  from pg_proc where pronamespace = $1::regnamespace`;

/**
 * Installs the released steps and then `steps` in an empty schema, and returns the statements that would make its functions equal
 * their files. PostgreSQL compares them, so the layout of a file's head does not count. Throws if a process of an earlier release
 * would meet a missing function, other arguments or another result.
 */
export async function changedFunctions(
  { pool, schema }: { readonly pool: pg.Pool; readonly schema: string },
  files: readonly FunctionFile[],
  steps: readonly Step[],
): Promise<readonly string[]> {
  const installed = async (): Promise<readonly Installed[]> =>
    (await pool.query<Installed>(installedSql, [quoteSchema(schema)])).rows;
  const after = async (all: readonly Step[]): Promise<readonly Installed[]> => {
    await migrateSchema(driverFor(pool), { schema }, { version, steps: all }).catch((cause: Error) => {
      throw new Error(`A step has failed: ${cause.message}. See "Tables" in src/store/schema/README.md.`, {
        cause,
      });
    });
    return installed();
  };
  const released = await after(releasedSteps());
  const before = await after([...releasedSteps(), ...steps]);
  for (const { name, path, statement } of files) {
    await pool.query(nameSchema(statement, quoteSchema(schema))).catch((cause: pg.DatabaseError) => {
      const old = released.find((one) => one.name === name);
      const isOtherSignature = old !== undefined && /^cannot (change|remove) /.test(cause.message);
      throw isOtherSignature ? mustStay(old) : new Error(`${path}: ${cause.message}`, { cause });
    });
  }
  const wanted = await installed();
  for (const old of released) {
    const now = wanted.filter(({ name }) => name === old.name);
    const isKept = now.length === 1 && now[0]!.signature === old.signature;
    if (!isKept || !files.some(({ name }) => name === old.name)) throw mustStay(old);
  }
  const stray = wanted.find(({ name }) => !files.some((file) => file.name === name));
  if (stray !== undefined) throw new Error(`The function ${stray.name} needs a file in ${functionsPath}.`);
  return files.flatMap(({ name, comment, statement }) => {
    const [old, now] = [before, wanted].map((all) => all.find((one) => one.name === name));
    const remark = `comment on function inbox.${name} is '${comment.replaceAll("'", "''")}';`;
    return [
      ...(old?.definition === now!.definition ? [] : [statement]),
      ...(old?.comment === nameSchema(comment, quoteSchema(schema)) ? [] : [remark]),
    ];
  });
}

const mustStay = ({ name, signature }: Installed): Error =>
  new Error(
    `Processes of earlier releases need the function ${name}${signature}. ` +
      `Keep ${name}.sql with these arguments and this result. Give the new form another name, and let ${name} call it.`,
  );
