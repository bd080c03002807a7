import { thisRelease, type Release } from "../../src/store/schema/release.ts";

/** Returns a release that follows `base`, with an upgrade for each list of statements. Processes of `base` may run beside it. */
export function laterRelease(
  upgrades: Readonly<Record<string, readonly string[]>>,
  base: Release = thisRelease(),
): Release {
  const added = Object.entries(upgrades).map(([name, statements], i) => ({
    version: base.schemaVersion + i + 1,
    name,
    statements,
  }));
  return {
    ...base,
    version: "98.0.0",
    schemaVersion: base.schemaVersion + Math.max(1, added.length),
    previous: { version: base.version, schemaVersion: base.schemaVersion },
    upgrades: [...base.upgrades, ...added],
  };
}
