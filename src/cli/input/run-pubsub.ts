import { existsSync } from "node:fs";
import { pubsubClient } from "../loader/packages.ts";
import type { RunSourceOptions, RunSourcePlan } from "./run-source.ts";

const prefix = "pubsub:";

/** The source that `--source pubsub:NAME` means, or `undefined` for any other source. A file with such a name is still a file. */
export async function planPubsub(
  options: RunSourceOptions,
  say: (text: string) => void,
): Promise<RunSourcePlan | undefined> {
  const { source: from, tenant, routeFormat: identity } = options;
  if (!from.startsWith(prefix) || existsSync(from)) return undefined;
  if ((options.maxLineBytes ?? options.maxFileBytes) !== undefined)
    say("warning: --max-line-bytes and --max-file-bytes are ignored, because no file is read.");
  const subscription = from.slice(prefix.length);
  const { pubsub } = await import("../../pubsub.ts");
  const source = pubsub({ client: await pubsubClient(subscription), subscription, identity, tenant });
  return {
    isBroker: true,
    open: () => ({ source, progress: () => ({ ...source.progress(), done: undefined }) }),
  };
}
