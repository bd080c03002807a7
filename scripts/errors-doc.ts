import { errorCatalogue } from "../src/util/error-catalogue.ts";
import { withLinks } from "./public-api.ts";

/** The text of `docs/reference/errors.md`. */
export function errorsDocument(): string {
  const rows = Object.entries(errorCatalogue)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(
      ([code, { retryable, meaning }]) =>
        `| \`${code}\` | ${retryable ? "yes" : "no"} | ${withLinks(meaning)} |`,
    );
  return [
    "# Errors",
    "",
    "Every error of this library is an `InboxError` with a stable `code`. *Retryable* means that the same call may succeed later",
    "without any change. `npm run docs` writes this page from `src/util/error-catalogue.ts`.",
    "",
    "| code | retryable | meaning |",
    "| --- | --- | --- |",
    ...rows,
    "",
  ].join("\n");
}
