// The calls that service functions need. Every page of an application imports them, so this entry point loads no engine.
import { followHandlers } from "./orm/handler-scope.ts";

export { afterCommit, detached } from "./orm/joined/after-commit.ts";
export { joined } from "./orm/joined/joined.ts";

followHandlers();
