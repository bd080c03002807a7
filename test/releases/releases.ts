/** A commit that was released. The folder with its name holds what the tests compare with. */
interface ReleaseRow {
  readonly commit: string;
  readonly version: string;
  /** The version of its schema. */
  readonly schemaVersion: number;
  /** A time after its dump was written, at which all leases in the dump had ended. `write-release.ts` prints it. */
  readonly afterDump: string;
}

/** Its schema is converted. Those of all later releases are upgraded. */
const firstRelease = {
  commit: "1416288",
  version: "0.1.0",
  schemaVersion: 13,
  afterDump: "2026-12-25T03:00:00Z",
} as const satisfies ReleaseRow;

/** The releases whose schemas are upgraded, oldest first. Add each new release here. */
export const rollingReleases = [
  { commit: "4b8679f", version: "0.1.0", schemaVersion: 1, afterDump: "2026-12-25T03:00:00Z" },
  { commit: "a35947f0", version: "0.2.0", schemaVersion: 8, afterDump: "2026-12-25T22:00:00Z" },
  { commit: "80943bf5", version: "0.3.0", schemaVersion: 12, afterDump: "2026-12-26T16:15:00Z" },
  { commit: "bdd1d3b9", version: "0.4.0", schemaVersion: 19, afterDump: "2026-12-28T04:40:00Z" },
  { commit: "02e4e385", version: "0.5.0", schemaVersion: 23, afterDump: "2026-12-29T13:50:00Z" },
  { commit: "2f2d290d", version: "0.6.0", schemaVersion: 26, afterDump: "2026-12-30T06:05:00Z" },
  { commit: "e3030e72", version: "0.7.0", schemaVersion: 32, afterDump: "2026-12-31T17:37:00Z" },
  { commit: "c6d1c702", version: "0.8.0", schemaVersion: 38, afterDump: "2027-01-01T22:34:00Z" },
  { commit: "c9d4734a", version: "0.9.0", schemaVersion: 40, afterDump: "2027-01-02T20:33:39Z" },
  { commit: "a60baeff", version: "0.10.0", schemaVersion: 44, afterDump: "2027-01-04T03:23:18Z" },
  { commit: "d66cb5af", version: "0.11.0", schemaVersion: 46, afterDump: "2027-01-04T21:48:36Z" },
  { commit: "ff572b0c", version: "0.12.0", schemaVersion: 51, afterDump: "2027-01-05T22:28:14Z" },
  { commit: "51baf43b", version: "0.13.0", schemaVersion: 74, afterDump: "2027-01-10T05:29:28Z" },
] as const satisfies readonly ReleaseRow[];

/** All releases, oldest first. */
export const releases = [firstRelease, ...rollingReleases] as const;

/** The commits that were released. */
export type Released = (typeof releases)[number]["commit"];

/** The commit of the newest release. Only its processes may run beside those of the working tree. */
export const lastRelease = rollingReleases.at(-1)!.commit;

/** Whether a version is `since`, or a later one. */
export const isAtLeast = (version: string, since: string): boolean =>
  version.localeCompare(since, "en", { numeric: true }) >= 0;

const commits: readonly Released[] = releases.map(({ commit }) => commit);

/** Returns the commits of the releases from `first` to `last`, oldest first. It includes both. */
export const releasesFrom = (first: Released, last: Released = lastRelease): readonly Released[] =>
  commits.slice(commits.indexOf(first), commits.indexOf(last) + 1);
