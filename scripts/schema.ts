// Writes schema.sql. A test fails if it is out of date.
import { writeFileSync } from "node:fs";
import { liveSchema, liveSchemaPath } from "./live-schema.ts";

writeFileSync(new URL(`../${liveSchemaPath}`, import.meta.url), await liveSchema());
