import { lastRelease } from "../../releases/releases.ts";

/** The release whose processes may run during an upgrade, and the working tree. */
export const releaseNames = [lastRelease, "src"] as const;

export type ReleaseName = (typeof releaseNames)[number];
