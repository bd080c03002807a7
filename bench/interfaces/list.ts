import { calls, runDue, start } from "./calls.ts";
import { changingCommands, readingCommands, relayCommand } from "./commands.ts";
import { forms, pages } from "./pages.ts";
import { plainLoops } from "./plain-loops.ts";
import type { Interface } from "./side.ts";

/**
 * All that is measured, in the order in which it runs. Those that read come first, and those that work off the backlog come last.
 * A test checks that no command and no page is missing.
 */
export const interfaces: readonly Interface[] = [
  ...pages,
  ...readingCommands,
  ...Object.values(plainLoops),
  ...forms,
  ...changingCommands,
  start,
  ...calls,
  relayCommand,
  runDue,
];
