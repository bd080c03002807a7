// Writes the next step from the files of the functions, schema.sql, and the number of steps. A test fails if one is out of date.
import { writeFileSync } from "node:fs";
import { generatedFiles, readProjectFile } from "./schema/generated-files.ts";

try {
  for (const [path, text] of await generatedFiles()) {
    if (text === readProjectFile(path)) continue;
    writeFileSync(new URL(`../${path}`, import.meta.url), text);
    console.log(`Wrote ${path}`);
  }
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
