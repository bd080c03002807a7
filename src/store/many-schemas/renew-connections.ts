import type { Driver } from "../drivers/driver.ts";
import { quoteSchema } from "../schema/schema-name.ts";

/** Each leaves about 0.3 MB in a server process: see `npm run bench -- tenants`. */
const mostStatements = 350;

/**
 * A server process keeps the catalog entries and plans of every schema that it has touched, and never frees them. The returned function
 * gives a schema its driver. These count the different statements that a connection has sent to any schema. After too many, `release`
 * closes the connection, and the pool opens a new one.
 */
export function renewConnections(driver: Driver): (schema: string) => Driver {
  /** By process id. The one that was used longest ago comes first. */
  const sent = new Map<number, Set<string>>();
  /** A connection does not tell when the pool closes it. */
  const mostProcesses = 2 * (driver.maxConnections ?? 100);

  function sentTo(pid: number): Set<string> {
    const texts = sent.get(pid) ?? new Set();
    sent.delete(pid);
    sent.set(pid, texts);
    if (sent.size > mostProcesses) sent.delete(sent.keys().next().value!);
    return texts;
  }

  return (schema) => {
    const quoted = quoteSchema(schema);
    const connect: Driver["connect"] = async (timeoutMs) => {
      const connection = await driver.connect(timeoutMs);
      const pid = connection.pid?.();
      if (pid === undefined) return connection;
      const texts = sentTo(pid);
      const isSpent = texts.size >= mostStatements;
      if (isSpent) sent.delete(pid);
      return {
        ...connection,
        query(text, values, format) {
          if (format === undefined && text.includes(quoted)) texts.add(text);
          return connection.query(text, values, format);
        },
        release: () => (isSpent ? connection.discard() : connection.release()),
      };
    };
    return { ...driver, connect };
  };
}
