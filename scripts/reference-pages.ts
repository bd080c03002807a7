import { apiDocument } from "./api-doc.ts";
import { cliDocument } from "./cli-doc.ts";
import { errorsDocument } from "./errors-doc.ts";
import { optionsDocument } from "./options-doc.ts";
import { readPublicApi } from "./public-api.ts";
import { signalsDocument } from "./signals-doc.ts";

/** Returns the text of each generated page, by its path. */
export function referencePages(): Readonly<Record<string, string>> {
  const api = readPublicApi();
  return {
    "docs/api.md": apiDocument(api),
    "docs/cli.md": cliDocument(),
    "docs/errors.md": errorsDocument(),
    "docs/options.md": optionsDocument(api),
    "docs/signals.md": signalsDocument(api),
  };
}
