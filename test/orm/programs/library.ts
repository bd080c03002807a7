import * as main from "../../../src/index.ts";
import * as joinedCalls from "../../../src/joined.ts";
import { importReleased } from "../../releases/build-release.ts";
import type { Released } from "../../releases/releases.ts";

/** The exports that programs need, of the working tree or of a release. */
export type Library = typeof main & typeof joinedCalls;

export const workingTree: Library = { ...main, ...joinedCalls };

/** A release must have joined clients, so it is 0.10.0 or later. */
export const libraryOf = async (release: Released | undefined): Promise<Library> =>
  release === undefined
    ? workingTree
    : ((await importReleased(release, ["src/index.ts", "src/joined.ts"])) as Library);
