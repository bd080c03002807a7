import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { bundle } from "../../scripts/bundle.ts";
import type * as Kafka from "../../src/kafka.ts";
import type * as Rabbitmq from "../../src/rabbitmq.ts";
import type * as Index from "../../src/index.ts";
import type * as Relay from "../../src/relay.ts";
import type * as Senders from "../../src/senders.ts";

/** The parts of the package that the measured programs use. */
export type Library = typeof Index &
  Pick<typeof Kafka, "kafka" | "kafkajs"> &
  Pick<typeof Rabbitmq, "rabbitmq"> &
  Pick<typeof Relay, "kafkaDestination" | "kafkajsProducer"> &
  Pick<typeof Senders, "github" | "stripe">;

/** The `tsconfig.json` of each commit says where its entry points are. */
const code = `
export * from "./src/index.ts";
export { kafka, kafkajs } from "transactional-inbox/kafka";
export { rabbitmq } from "transactional-inbox/rabbitmq";
export { kafkaDestination, kafkajsProducer } from "./src/relay.ts";
export { github, stripe } from "./src/senders.ts";`;

/** Makes one file of the package, as it is in the checkout or was at a commit, and returns its path. */
export async function bundleLibrary(commit?: string): Promise<string> {
  const cwd = resolve(import.meta.dirname, "../..");
  if (commit === undefined) return bundle({ name: "library", directory: cwd, code });
  const input = execFileSync("git", ["archive", commit, "src", "package.json", "tsconfig.json"], {
    cwd,
    maxBuffer: 2 ** 28,
  });
  // Not in .cache, whose files `bundle` leaves out.
  const directory = mkdtempSync(join(tmpdir(), "inbox-bench-"));
  try {
    execFileSync("tar", ["-x", "-C", directory], { input });
    return await bundle({ name: "library", directory, code });
  } finally {
    rmSync(directory, { recursive: true });
  }
}
