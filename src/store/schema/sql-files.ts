// A bundle has no files beside it, so scripts/bundle.ts replaces this module by one that holds the texts.
import { readSqlIn, type SqlFiles } from "./read-sql.ts";

/** Returns the schema's SQL. */
export const sqlFiles = (): SqlFiles => readSqlIn(import.meta.dirname);
