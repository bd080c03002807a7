import { apiDocument } from "./api-doc.ts";
import { cliDocument } from "./cli-doc.ts";
import { documentedTypes } from "./documented-types.ts";
import { errorsDocument } from "./errors-doc.ts";
import { optionsDocument, typesDocument } from "./fields-doc.ts";
import { readPublicApi, type PublicApi } from "./public-api.ts";
import { signalsDocument } from "./signals-doc.ts";

/** Returns the text of each generated page, by its path. */
export function referencePages(api: PublicApi = readPublicApi()): Readonly<Record<string, string>> {
  const types = documentedTypes(api);
  return {
    "docs/api.md": apiDocument(api, types),
    "docs/cli.md": cliDocument(),
    "docs/errors.md": errorsDocument(),
    "docs/options.md": optionsDocument(api.checker, types),
    "docs/types.md": typesDocument(api.checker, types),
    "docs/signals.md": signalsDocument(api),
  };
}
