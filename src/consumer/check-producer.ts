import { invalidOption } from "../errors.ts";
import { toFormat } from "../message/formats/formats.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { RouteDefinition } from "./route-definition.ts";

/** The key under which a consumer and its routes have its definition. Commands may be another copy of this package. */
export const defining: unique symbol = Symbol.for("transactional-inbox.definition") as never;

/** Call it before a route reads messages from outside. Throws `invalid-option` if its format cannot name their producer. */
export function checkProducer(
  { name, schema }: Pick<ConsumerDefinition, "name" | "schema">,
  route: string,
  format: RouteDefinition["format"],
): void {
  if (format === undefined || format === "idempotency-key" || toFormat(format).lacksProducer !== true) return;
  const seen = `"${typeof schema === "function" ? "TENANT_SCHEMA" : (schema ?? "inbox")}".seen`;
  throw invalidOption(
    `routes.${route}: The format needs a producer. For a new route, add the name of the sending application, such as producer: "shop". ` +
      "If the route has applied messages, add the producer that the database holds, or they count as new. If it holds one for each " +
      "topic, queue or path, add producer: (channel) => channel. This query lists them: " +
      `select producer, max(processed_at) from ${seen} where consumer = '${name.replaceAll("'", "''")}' group by producer;`,
  );
}
