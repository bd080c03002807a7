import { toFormat } from "../message/formats/formats.ts";
import type { AnyRoute } from "./definition-rules.ts";

/** Whether a route declares that its messages have a tenant: by its option, its format or its `principal`. */
export const hasTenants = ({ tenant, format, webhook }: AnyRoute): boolean =>
  Boolean(tenant) ||
  webhook?.principal !== undefined ||
  (format !== undefined && format !== "idempotency-key" && toFormat(format).findsTenant === true);
