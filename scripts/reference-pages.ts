import { apiDocument } from "./api-doc.ts";
import { cliDocument } from "./cli-doc.ts";
import { documentedTypes } from "./documented-types.ts";
import { errorsDocument } from "./errors-doc.ts";
import { optionsDocuments } from "./fields-doc.ts";
import { findingsDocument } from "./findings-doc.ts";
import { metricsDocument } from "./metrics-doc.ts";
import { readPublicApi, type PublicApi } from "./public-api.ts";

/** Returns the text of each generated page, by its path. */
export function referencePages(api: PublicApi = readPublicApi()): Readonly<Record<string, string>> {
  const types = documentedTypes(api);
  return {
    "docs/reference/api.md": apiDocument(api, types),
    "docs/reference/cli.md": cliDocument(),
    "docs/reference/errors.md": errorsDocument(),
    ...optionsDocuments(api.checker, types),
    "docs/reference/metrics.md": metricsDocument(api),
    "docs/operations/findings.md": findingsDocument(),
  };
}
