import { noJit } from "./connection.ts";
import type { DriverConnection } from "./drivers/driver.ts";

/**
 * Returns a connection whose `noJit` also reaches the workers of Citus. Without it, a worker compiles the search for stuck messages
 * for seconds, each time. Citus passes on only a `set local` behind a BEGIN, and only on request.
 */
export const citusConnection = (connection: DriverConnection): DriverConnection => ({
  ...connection,
  sharesTransaction: false,
  query<Row>(...statement: Parameters<DriverConnection["query"]>) {
    if (statement[0] !== noJit) return connection.query<Row>(...statement);
    void connection.query("set local citus.propagate_set_commands = 'local'");
    void connection.query(noJit);
    return connection.query<Row>("set local citus.propagate_set_commands to default");
  },
});
