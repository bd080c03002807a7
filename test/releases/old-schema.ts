import type { TestDatabase } from "../support/postgres.ts";
import { importReleased } from "./build-release.ts";

/** Returns the installer of 0.12.0, the last release that had every step of the schema. */
export const installerOf0120 = () =>
  importReleased("ff572b0c", [
    "src/store/schema/install.ts",
    "src/store/schema/release.ts",
    "src/store/drivers/detect.ts",
  ]);

/** Installs an empty schema of a version up to 51, as the release of that time did. */
export async function installOldSchema(
  { pool, schema }: Pick<TestDatabase, "pool" | "schema">,
  version: number,
): Promise<void> {
  const { migrateSchema, driverFor, thisRelease } = await installerOf0120();
  await migrateSchema(
    driverFor(pool),
    { schema },
    { ...thisRelease, steps: thisRelease.steps.slice(0, version) },
  );
}

/** Replaces the schema `inbox` with an empty one of an earlier release, so that this release can store something. */
export async function reinstall(
  pool: TestDatabase["pool"],
  release: { migrate(pool: unknown): Promise<unknown> },
): Promise<void> {
  await pool.query("drop schema inbox cascade");
  await release.migrate(pool);
}
