import type { Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import type { Home } from "../../store/many-schemas/home.ts";
import type { Store } from "../../store/store.ts";

/** Finds the messages that the replays of all schemas would leave out. */
export interface SchemaWatch {
  see(messages: readonly Message[]): void;
  /** Describes those messages, if there are any. */
  missing(): string | undefined;
}

const mostNamed = 5;

/** Returns a watch if the consumer has many schemas. */
export function watchSchemas({ schemaFor }: Store, home: Home | undefined): SchemaWatch | undefined {
  if (home === undefined || schemaFor === undefined) return undefined;
  const existing = new Set(home.others);
  const examples = new Map<string | undefined, string>();
  let count = 0;
  return {
    see(messages) {
      for (const message of messages) {
        const schema = schemaFor(message);
        if (schema !== undefined && existing.has(schema)) continue;
        count++;
        if (examples.size === mostNamed || examples.has(schema)) continue;
        const why =
          schema === undefined ? 'the function "schema" names none' : `${showValue(schema)} holds no inbox`;
        examples.set(schema, `${showValue(message.id)} (${why})`);
      }
    },
    missing: () =>
      count === 0
        ? undefined
        : `No schema would get ${count} of the source's messages, such as ${[...examples.values()].join(", ")}.`,
  };
}
