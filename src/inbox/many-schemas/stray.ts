import { errorToStore } from "../../message/error-text.ts";
import type { Message } from "../../message/message.ts";
import type { SchemaStores } from "../../store/many-schemas/schema-stores.ts";
import { quarantine, retryIn, type MessageHandler } from "../handler.ts";

export const missingSchema = (schema: string): string =>
  `Schema "${schema}" holds no inbox. Run: npx --no-install inbox migrate --schema ${schema}`;

/**
 * Handles messages that had no schema when they came. They fail until it exists. Then `handOver` gives them to it, and resolves with false
 * if it did not take them.
 */
export const strayHandler =
  (stores: SchemaStores, handOver: (schema: string, message: Message) => Promise<boolean>): MessageHandler =>
  async (message) => {
    let schema: string;
    try {
      schema = stores.schemaOf(message);
    } catch (error) {
      return quarantine(errorToStore(error));
    }
    if (!(await stores.has(schema))) throw new Error(missingSchema(schema));
    // No statement is needed here.
    return (await handOver(schema, message)) ? [] : retryIn(1_000);
  };
