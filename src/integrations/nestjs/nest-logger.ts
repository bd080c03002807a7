import { Logger as NestLogger } from "@nestjs/common";
import type { Logger } from "../../observe/log.ts";

/** Logs through Nest. Without `debug` lines, because there is one for each message. */
export function nestLogger(): Logger {
  const logger = new NestLogger("Inbox");
  return {
    debug: () => undefined,
    info: (text) => logger.log(text),
    warn: (text) => logger.warn(text),
    error: (text) => logger.error(text),
  };
}
