// A fill runs with the source of the release whose dump is written.
import type { KeptUrl } from "../../src/message/request-parts.ts";
import { version } from "../../src/store/version.ts";
import { isAtLeast } from "./releases.ts";

/** Lets a route store the whole URLs that the cases look for. Earlier releases store them unasked, and lack the option. */
export const keptUrl: { readonly keepUrl?: KeptUrl } = isAtLeast(version, "0.14.0")
  ? { keepUrl: { path: true, query: ["team"] } }
  : {};
