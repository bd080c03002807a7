// The public face of `transactional-inbox/console`.
export { inboxConsole, type ConsoleOptions, type ConsumerConsoleOptions } from "./console/console.ts";
export type { Who } from "./console/access.ts";
export type { Operator, TryHandler } from "./console/visit.ts";
