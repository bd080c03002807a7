import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { forNode } from "../../../scripts/bundle.ts";
import { releasedPackage, versionIn } from "../../releases/build-release.ts";
import type { Released } from "../../releases/restore-dump.ts";
import { caseForVersion, type Case } from "./cases.ts";
import type { Played } from "./play.ts";
import type * as Player from "./player.ts";
import type { Job } from "./world/world.ts";

/** Plays cases with one version of the product. */
export interface Stage {
  play(names: Case): Promise<Played>;
  close(): void;
}

/** The commands have no entry point that a program can import, so the player names their files. */
const commandsOf = (root: string): Plugin => ({
  name: "commands",
  setup: ({ onResolve }) =>
    onResolve({ filter: /^(\.\.\/){4}src\/cli\// }, ({ path }) => ({
      path: join(root, path.replaceAll("../", "")),
    })),
});

/** Builds the working tree or a release into the directory, and starts its players. */
export async function openStage(
  release: Released | undefined,
  server: string,
  directory: string,
  processes: number,
): Promise<Stage> {
  const root = release ? releasedPackage(release) : join(import.meta.dirname, "../../..");
  const version = versionIn(root);
  const template = `pairs_${release ?? "tree"}`;
  const bundle = join(directory, `${template}.mjs`);
  await build({
    ...forNode,
    entryPoints: [join(import.meta.dirname, "player.ts")],
    tsconfig: join(root, "tsconfig.json"),
    plugins: [...forNode.plugins, commandsOf(root)],
    outfile: bundle,
    logLevel: "error",
  });
  const { href } = pathToFileURL(bundle);
  await ((await import(href)) as typeof Player).createTemplates(server, template);

  const open = new Map<
    string,
    { child: ChildProcess; resolve(played: Played): void; reject(error: Error): void }
  >();
  async function start(): Promise<ChildProcess> {
    const program = `import("${href}").then((player) => player.serve())`;
    const child = spawn(
      process.execPath,
      ["--max-semi-space-size=64", "--no-flush-bytecode", "-e", program],
      {
        stdio: ["ignore", "inherit", "inherit", "ipc"],
        // Ctrl-C must not reach the commands that it runs. It ends when this process does.
        detached: true,
      },
    );
    await once(child, "message");
    child.on("message", ({ id, played }: { id: string; played: Played }) => open.get(id)!.resolve(played));
    return child.on("exit", (code) =>
      open.forEach(({ reject }) => reject(new Error(`A player has ended with ${code}.`))),
    );
  }
  const children = await Promise.all(Array.from({ length: processes }, start));
  const loadOf = (child: ChildProcess): number =>
    [...open.values()].filter((one) => one.child === child).length;
  let count = 0;
  return {
    play(one) {
      const names = release ? caseForVersion(one, version) : one;
      const job: Job = { id: `${template}_case_${++count}`, names, version, server, template, bundle };
      const child = children.reduce((one, other) => (loadOf(other) < loadOf(one) ? other : one));
      child.send(job);
      return new Promise<Played>((resolve, reject) => open.set(job.id, { child, resolve, reject })).finally(
        () => open.delete(job.id),
      );
    },
    close: () => children.forEach((child) => child.kill("SIGKILL")),
  };
}
