import { makesPool, type AnyRoute } from "../../consumer/check-definition.ts";
import { checkProducer } from "../../consumer/check-producer.ts";
import {
  definitionOf,
  isConsumer,
  isOfThisCopy,
  openPartsOf,
  type Consumer,
} from "../../consumer/define-consumer.ts";
import type { ConsumerChanges, ConsumerDefinition } from "../../consumer/definition.ts";
import type { OpenConsumer } from "../../consumer/open-consumer.ts";
import type { Format } from "../../message/formats/format.ts";
import { toFormat } from "../../message/formats/formats.ts";
import { refuseStrayLists } from "../../operate/redact.ts";
import { findDatabase, wakeDatabase, type OpenOptions, type Place } from "../database/database.ts";
import { endPool } from "../database/load-driver.ts";
import { UsageError } from "../exit-codes.ts";
import { importModule } from "./import-module.ts";
import { loggerFor, type Io } from "../io.ts";

/** A declared consumer on the command's database. */
export interface Connected {
  readonly consumer: Consumer;
  readonly parts: OpenConsumer;
  /** The database for people, without secrets. */
  readonly description: string;
}

/** Whether the consumer makes its pool for the database that a command finds. */
export const takesUrl = ({ pool }: ConsumerDefinition): boolean => makesPool(pool) && pool.length > 0;

/** The module of a declared consumer. A command finds it in `io.declared`, and the program closes it. */
export class DeclaredModule {
  readonly path: string;
  readonly exports: Readonly<Record<string, unknown>>;
  readonly definition: ConsumerDefinition;
  /** The consumer as the module exports it. Commands use that of `connect`. */
  readonly given: Consumer;
  #place: Place | undefined;
  #connected: Connected | undefined;

  constructor(path: string, exports: Readonly<Record<string, unknown>>, consumer: Consumer) {
    this.path = path;
    this.exports = exports;
    this.definition = definitionOf(consumer);
    this.given = consumer;
    refuseStrayLists(`the exports of ${path}`, exports, this.definition);
  }

  /** Returns the route of `--route`, or the only one. Throws a usage error. */
  route(given: string | undefined): AnyRoute & { readonly name: string } {
    const names = Object.keys(this.definition.routes);
    if (names.length === 0)
      throw new UsageError(`This command needs a route, and ${this.path} declares none.`);
    const name = given ?? (names.length === 1 ? names[0] : undefined);
    if (name !== undefined && names.includes(name)) return { ...this.definition.routes[name]!, name };
    throw new UsageError(`Give --route with one of the routes of ${this.path}: ${names.join(", ")}.`);
  }

  /** Returns a command's options with the format and the tenant of its route, for `planSource` and `chooseIdentity`. Throws a usage error. */
  reading<Options extends { readonly route?: string | undefined; readonly tenant?: string | undefined }>(
    options: Options,
    { storesIds = true } = {},
  ): Options & { readonly route: string; readonly routeFormat: Format } {
    const { name, format, tenant, webhook } = this.route(options.route);
    if (storesIds && !isOfThisCopy(this.given))
      throw new UsageError(
        `${this.path} has its own copy of transactional-inbox, as a bundle does. Give the module's source file.`,
      );
    if (format === undefined || format === "idempotency-key")
      throw new UsageError(`The route ${name} has no format that says where a message has its id.`);
    checkProducer(this.definition, name, format);
    // Only the request told the tenant of such a message.
    if (webhook?.principal === undefined) this.agree("--tenant", options.tenant, tenant);
    else if (options.tenant === undefined && storesIds)
      throw new UsageError(`The route ${name} takes the tenant from each request. Give --tenant.`);
    return { ...options, route: name, routeFormat: toFormat(format), tenant: tenant ?? options.tenant };
  }

  /** Throws a usage error if a flag is given, and the module says something else. */
  agree(flag: string, given: string | undefined, stated: string | undefined): void {
    if (given === undefined || given === stated) return;
    const says = stated === undefined ? "does not state that" : `says ${stated}`;
    throw new UsageError(`${flag} ${given} contradicts ${this.path}, which ${says}. Leave it out.`);
  }

  /** Makes the module's pool, for the database that the environment names. Later calls return the same. */
  async connect(io: Io, local: OpenOptions["local"], changes: ConsumerChanges = {}): Promise<Connected> {
    if (this.#connected !== undefined) return this.#connected;
    const { logger = loggerFor(io) } = this.definition;
    if (takesUrl(this.definition)) this.#place ??= await findDatabase(io, local);
    // A URL without parts leaves all of them to libpq's variables.
    const url = this.#place && (this.#place.url ?? "postgres:///");
    const consumer = this.given.with({ logger, ...changes, url });
    const description = this.#place?.description ?? `the database of ${this.path}`;
    this.#connected = { consumer, parts: await openPartsOf(consumer), description };
    await wakeDatabase(io, this.#connected.parts.pool);
    return this.#connected;
  }

  /** Ends the module's pool, even a fixed one, which would keep the process alive. */
  async close(): Promise<void> {
    const { pool } = this.definition;
    try {
      await this.#connected?.consumer.close();
      await this.given.close();
      if (!makesPool(pool)) await endPool(pool);
    } finally {
      await this.#place?.leave();
    }
  }
}

/** Loads a module whose default export `defineConsumer` has made. Resolves with `undefined` for any other module. */
export async function loadConsumer(path: string): Promise<DeclaredModule | undefined> {
  const exports = await importModule(path);
  const consumer = exports["default"];
  return isConsumer(consumer) ? new DeclaredModule(path, exports, consumer) : undefined;
}
