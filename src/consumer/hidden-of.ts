import { familyOf } from "../message/descent.ts";
import type { Hidden } from "../message/hidden.ts";
import { detourIn } from "../store/many-schemas/detour-name.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { resultRoutes } from "./own-routes.ts";

const deepestResult = 8;

/** The pointers that hide in the message for a `resultRoute` what is hidden in a response: each redacted name at any depth, and other text than JSON. */
function inResults(redact: readonly string[]): readonly string[] {
  const pointers = redact.flatMap((pointer) => {
    const name = pointer.split("/").findLast((token) => !/^(\*|\d*)$/.test(token));
    if (name === undefined) return "/result";
    return Array.from({ length: deepestResult }, (_, depth) => `/result${"/*".repeat(depth)}/${name}`);
  });
  return [...new Set(pointers), "/resultText"];
}

/** What a consumer hides. It owns the messages and effects of its former name, its versions and its corrections too. */
export function hiddenOf(definition: ConsumerDefinition): Hidden {
  const { name, formerConsumer = name, outbox, schema, redact, redactHeaders } = definition;
  const consumers = [name, formerConsumer].map(familyOf);
  const producers = outbox?.producer === undefined ? consumers : [familyOf(outbox.producer)];
  const rebuilds = new Set<string>();
  const owns: Hidden["owns"] = ({ consumer = "", destination, producer }) => {
    if (destination !== undefined) return producer === undefined || producers.includes(familyOf(producer));
    if (rebuilds.has(consumer)) return true;
    const waitsFor = typeof schema === "function" ? detourIn(consumer)?.consumer : undefined;
    return [consumer, waitsFor ?? consumer].some((one) => consumers.includes(familyOf(one)));
  };
  const all =
    resultRoutes(definition).length > 0 && redact?.length ? [...redact, ...inResults(redact)] : redact;
  return { redact: all, redactHeaders, owns, adopt: (rebuilt) => void rebuilds.add(rebuilt) };
}
