import type { Report } from "../protocol.ts";

/** Tells the simulation. The write is synchronous, so a kill right after it loses nothing. */
export const report = (what: Report): void => void process.send!(what, undefined, undefined, () => undefined);
