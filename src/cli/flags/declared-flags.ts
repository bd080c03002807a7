import { resolve } from "node:path";
import type { Command, Option } from "commander";
import { homeName } from "../../store/many-schemas/schema-stores.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { loadConsumer, type DeclaredModule } from "../loader/load-consumer.ts";

/** A command line that has been read, but not run. */
export interface Call {
  /** The names of the command, such as `quarantine` and `list`. */
  readonly words: readonly string[];
  readonly rest: readonly string[];
  readonly command: Command;
  readonly operands: readonly string[];
  readonly values: Readonly<Record<string, string | undefined>>;
  /** All that was typed for each option, in order. */
  readonly given: ReadonlyMap<Option, readonly string[]>;
}

/** Reads a command line. Returns `undefined` if it is wrong or asks for help, which the real run then says. */
export function readCall(program: Command, args: readonly string[]): Call | undefined {
  let command = program;
  const words: string[] = [];
  for (const word of args) {
    const inner = command.commands.find((one) => one.name() === word);
    if (inner === undefined) break;
    command = inner;
    words.push(word);
  }
  const rest = args.slice(words.length);
  const given = new Map(command.options.map((option) => [option, [] as string[]]));
  for (const [option, values] of given)
    command.on(`option:${option.name()}`, (value: string) => values.push(value));
  try {
    const { operands, unknown } = command.parseOptions(rest);
    return unknown.length > 0 ? undefined : { words, rest, command, operands, values: command.opts(), given };
  } catch {
    return undefined;
  }
}

/** Whether a command has an option. */
export const has = ({ command }: Pick<Call, "command">, flag: string): boolean =>
  command.options.some(({ long }) => long === flag);

/** Whether the command takes `--route` as a filter of stored messages. The database knows their routes. */
export const filtersByRoute = ({ words }: Call): boolean =>
  words[0] === "quarantine" || words[0] === "waiting" || words.join(" ") === "history list";

/**
 * Loads the declared consumer that a command line names: by `--module`, as an argument, or as its configuration. Throws a usage error
 * for a module that should declare a consumer and does not.
 */
export async function declaredIn(call: Call, env: Io["env"]): Promise<DeclaredModule | undefined> {
  const { command, operands, values, words } = call;
  const path = operands[command.registeredArguments.findIndex((one) => one.name() === "module")];
  const config = values["config"] ?? (has(call, "--schema") ? env["INBOX_CONFIG"] : undefined);
  const { module } = values;
  let found = module === undefined ? undefined : await loadConsumer(module);
  if (module !== undefined && found === undefined) throw noConsumerIn(module);
  if (path !== undefined) found ??= await loadConsumer(path);
  // A command that needs its configuration reports the error itself.
  if (config) found ??= await loadConsumer(config).catch(() => undefined);
  if (path === undefined) return found;
  // Only a replay runs another handler than the route's.
  const isReplay = words[0] === "replay";
  if (found === undefined)
    throw noConsumerIn(
      path,
      isReplay ? " If it has a correction or a rebuild, add your consumer with --module." : "",
    );
  if (isReplay || resolve(path) === resolve(found.path)) return found;
  await found.close();
  throw new UsageError(`${found.path} declares a consumer with its handlers. Leave out ${path}.`);
}

const noConsumerIn = (path: string, more = ""): UsageError =>
  new UsageError(`${path} declares no consumer. Write: export default defineConsumer({ … }).${more}`);

/** These serve all schemas of a consumer at the same time. */
const together = ["run", "relay", "console"];
const needConsumer = [
  "erase",
  "erase matching",
  "reconcile",
  "retention set",
  "retention retire",
  "history resend",
  "schedule end",
];
const ofFormat =
  /^--(identity|producer|decoder|fingerprint|except|(id|key|type|time|tenant)-(path|header)|id-rule)$/;

/** Returns the command line with the flags that the module states. Throws a usage error for a flag that contradicts the module. */
export function withDeclaredFlags(call: Call, module: DeclaredModule): readonly string[] {
  const { command, words, rest, values } = call;
  // An erase without an id takes no tenant from the module, and searches all schemas.
  const name = words.join(" ") === "erase" && call.operands.length === 0 ? "erase matching" : words.join(" ");
  const given = (option: string): string | undefined =>
    command.getOptionValueSource(option) === "cli" ? values[option] : undefined;
  for (const option of command.options) {
    const flag = option.long ?? "";
    if (name === "identify" && ofFormat.test(flag) && given(option.attributeName()) !== undefined)
      throw new UsageError(`${flag} cannot be given with ${module.path}. State this in the module.`);
  }
  const added: string[] = [];
  const state = (option: string, value: string | undefined): void => {
    module.agree(`--${option}`, given(option), value);
    if (given(option) === undefined && value !== undefined) added.push(`--${option}=${value}`);
  };
  const { name: consumer, schema = homeName, schemas = "*", routes } = module.definition;
  if (typeof schema === "string") {
    if (has(call, "--schema")) state("schema", schema);
  } else if (together.includes(name) && given("schema") !== undefined)
    throw new UsageError(`inbox ${name} serves all schemas of ${module.path}. Leave out --schema.`);
  else if (has(call, "--schema") && !together.includes(name) && !isAmong(given("schema"), schemas))
    state("schema", given("schema") === undefined ? usualSchemas(name, schemas) : schemas);
  if (needConsumer.includes(name) && values["effects"] === undefined) state("consumer", consumer);
  if (values["route"] !== undefined) module.route(values["route"]);
  // Another consumer may have a route with the same name.
  if (
    values["route"] !== undefined &&
    filtersByRoute(call) &&
    has(call, "--consumer") &&
    given("consumer") === undefined
  )
    state("consumer", consumer);
  const hasTenants = Object.values(routes).some(({ tenant }) => tenant !== undefined);
  if (["erase", "reconcile"].includes(name) && hasTenants) {
    const { tenant } = module.route(values["route"]);
    if (tenant !== undefined) state("tenant", tenant);
  }
  return [...words, ...added, ...rest];
}

/** Returns the schemas in which a command works if it is given none, for a consumer with many. */
function usualSchemas(name: string, schemas: string): string {
  if (["erase", "reconcile", "cancel"].includes(name))
    throw new UsageError("The consumer has many schemas. Name the one that you mean with --schema.");
  // A pause in the schema `inbox` holds for all tenants.
  if (name === "pause" || name === "resume") return homeName;
  return name === "replay run" ? schemas : `${homeName},${schemas}`;
}

/** Whether `--schema` chooses some of a consumer's many schemas. */
function isAmong(given: string | undefined, schemas: string): boolean {
  const names = `${homeName},${schemas}`.replace(/[^\w,*]/g, "").replaceAll(",", "|");
  const pattern = new RegExp(`^(${names.replaceAll("*", ".*")})$`);
  return given?.split(",").every((part) => pattern.test(part.trim())) === true;
}
