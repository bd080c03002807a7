import { rollingReleases } from "../../releases/releases.ts";

/** The releases whose processes may run during an upgrade, oldest first, and the working tree. */
export const releaseNames = [...rollingReleases.map(({ commit }) => commit), "src"] as const;

export type ReleaseName = (typeof releaseNames)[number];

/** Whether a release is the other one, or came after it. */
export const isSince = (release: ReleaseName, other: ReleaseName): boolean =>
  releaseNames.indexOf(release) >= releaseNames.indexOf(other);
