import { Option } from "commander";
import { takesUrl } from "../loader/load-consumer.ts";
import { neededModule } from "../command.ts";
import { namingVariable, notNamed } from "../database/database.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** `--local`, for commands that can serve webhooks or read a broker. */
export const localOption = (): Option =>
  new Option("--local", "use the development database in .inbox/postgres, also for webhooks or a broker");

/**
 * Throws a usage error if real traffic would reach the development database without `--local`, or another database with it.
 * `isLive`: the command runs the service or reads a broker.
 */
export function checkLocal(io: Io, { local }: { readonly local?: true }, isLive: boolean): void {
  const { path, definition } = neededModule(io);
  const other = takesUrl(definition) ? namingVariable(io) : `the pool of ${path}`;
  if (local && other !== undefined)
    throw new UsageError(
      `--local asks for the development database, but ${other} names another. Leave out --local to use that one.`,
    );
  if (!local && isLive && other === undefined)
    throw new UsageError(`${notNamed} To use the development database, add --local.`);
}
