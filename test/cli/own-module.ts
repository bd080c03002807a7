import { hash } from "node:crypto";
import { defineConsumer } from "../../src/index.ts";
import type { TestDesk } from "./desk.ts";

// A command in this process uses the copy of the package that is bundled with the test.
Object.assign(globalThis, { ownDefineConsumer: defineConsumer });

/**
 * Writes the module of the consumer whose messages `put` stores, and returns the flags that name it. `options` replace its own, and must
 * be JSON. `code` has more of them as code.
 */
export function ownModule(
  { file, schema }: Pick<TestDesk, "file" | "schema">,
  options: object = {},
  code = "",
): readonly string[] {
  const text = `import pg from "${import.meta.resolve("pg")}";
export default globalThis.ownDefineConsumer({
  name: "accounting",
  schema: "${schema}",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: { payments: { formerNames: ["", "events"], handler() {} } },
  ...${JSON.stringify(options)},
  ${code}
});`;
  return ["--module", file(`own-${hash("sha256", text).slice(0, 8)}.mjs`, text)];
}
