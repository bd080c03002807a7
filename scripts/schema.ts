// Writes the next step from the files of the functions, schema.sql, the list of functions and the number of steps. A test fails if one is out of date.
// With --freeze, it then moves the steps of `next` into `released`.
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { freeze } from "./schema/freeze.ts";
import { generatedFiles, readProjectFile } from "./schema/generated-files.ts";

try {
  const { values } = parseArgs({ options: { freeze: { type: "boolean", default: false } } });
  for (const [path, text] of await generatedFiles()) {
    if (text === readProjectFile(path)) continue;
    writeFileSync(new URL(`../${path}`, import.meta.url), text);
    console.log(`Wrote ${path}`);
  }
  if (values.freeze) {
    const names = (await freeze()).map(({ name }) => name);
    console.log(names.length === 0 ? "All steps are frozen already." : `Froze ${names.join(", ")}`);
  }
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
