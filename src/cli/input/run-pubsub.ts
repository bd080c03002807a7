import { existsSync } from "node:fs";
import { idAttribute } from "../../brokers/pubsub/pubsub-format.ts";
import { pubsub } from "../../brokers/pubsub/source.ts";
import { UsageError } from "../exit-codes.ts";
import { givenFormat, ignoredFlags, producerMissing } from "../flags/identity-options.ts";
import { needsProducer } from "../../message/formats/formats.ts";
import { pubsubClient } from "../loader/packages.ts";
import type { RunSourceOptions, RunSourcePlan } from "./run-source.ts";

const prefix = "pubsub:";

/**
 * The source that `--source pubsub:NAME` means, or `undefined` for any other source. A file with such a name is still a file.
 * Throws a usage error for options that do not fit together.
 */
export async function planPubsub(
  options: RunSourceOptions,
  say: (text: string) => void,
): Promise<RunSourcePlan | undefined> {
  const { source: from, tenant, identity, idPath, idHeader } = options;
  if (!from.startsWith(prefix) || existsSync(from)) return undefined;
  const named =
    (options.routeFormat ?? identity ?? idPath ?? idHeader) === undefined
      ? { ...options, idHeader: idAttribute }
      : options;
  const { name, format } = givenFormat(named)!;
  if ((options.producer ?? options.routeFormat) === undefined && needsProducer(name))
    throw new UsageError(producerMissing);
  if (tenant !== undefined && options.tenantPath !== undefined)
    throw new UsageError("Give either --tenant or --tenant-path.");
  for (const warning of ignoredFlags(name, named)) say(warning);
  if ((options.maxLineBytes ?? options.maxFileBytes) !== undefined)
    say("warning: --max-line-bytes and --max-file-bytes are ignored, because no file is read.");
  const subscription = from.slice(prefix.length);
  const source = pubsub({ client: await pubsubClient(subscription), subscription, identity: format, tenant });
  return {
    isBroker: true,
    open: () => ({ source, progress: () => ({ ...source.progress(), done: undefined }) }),
  };
}
