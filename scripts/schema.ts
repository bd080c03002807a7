// Raises the version of the schema if its SQL has changed, and writes the doctor's list of functions. A test fails until this has run.
import { writeFileSync } from "node:fs";
import { thisRelease } from "../src/store/schema/release.ts";
import { generatedFiles, readProjectFile } from "./schema/generated-files.ts";

try {
  for (const [path, text] of generatedFiles(thisRelease())) {
    if (text === readProjectFile(path)) continue;
    writeFileSync(new URL(`../${path}`, import.meta.url), text);
    console.log(`Wrote ${path}`);
  }
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
