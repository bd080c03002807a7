import { InboxError } from "../errors.ts";
import { asRequestedBefore, failingIfEndedUnsent } from "../inbox/handlers/effect-relatives.ts";
import type { Requester } from "../inbox/handlers/former-names.ts";
import type { RunningHandler } from "../inbox/handlers/running-handler.ts";
import { showValue } from "../util/show-value.ts";
import { runningHandler } from "../orm/handler-task.ts";
import type { Placed, PlaceEffects } from "../outbox/outbox-calls.ts";
import { connectionOver, type StoreFacts } from "../store/connection.ts";
import type { NamedEffect } from "../store/effects/effect-results.ts";
import { knownEffectWatch } from "../store/effects/known-effects.ts";
import { declareResultRoutes } from "../store/effects/result-routes.ts";
import { declareSql } from "../store/history/destination-history.ts";
import { inSchema } from "../store/in-schema.ts";
import { hasSchema } from "../store/many-schemas/find-schemas.ts";
import { chosenSchema, homeName } from "../store/many-schemas/schema-stores.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { createSealer } from "../store/sealer.ts";
import type { QueryResult, Statement, Tx } from "../store/statement.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { destinationWindow } from "./history-window.ts";
import { resultRoutes } from "./own-routes.ts";

type InSchema = Requester & { readonly store: StoreFacts };

/** Gives the effects of a consumer's `outbox` the schemas and identities that those of its handlers have. */
export function placeEffects(definition: ConsumerDefinition): PlaceEffects {
  const { name, formerConsumer, schema = homeName, schemas, destinations = {} } = definition;
  const sealer = createSealer(definition.payloadKeys);
  const results = resultRoutes(definition);
  const found = new Map<string, InSchema>();

  async function schemaOf(
    tx: Tx,
    effect: NamedEffect & { readonly key?: string | undefined },
  ): Promise<InSchema> {
    const own = typeof schema === "function" ? chosenSchema(schema, { ...effect, key: effect.key }) : schema;
    // No relay would look in a schema outside the pattern.
    if (typeof schema === "function" && !found.has(own) && !(await hasSchema(tx, own, schemas)))
      throw noSchema(effect, own);
    return found.getOrInsertComputed(own, () => ({
      name: { consumer: name },
      store: { schema: own, sealer },
      settings: { formerConsumer },
    }));
  }

  /** An effect may be cancelled before any process of the consumer has connected. */
  async function beginHistory(tx: Tx, store: StoreFacts, destination: string): Promise<void> {
    const ms = destinationWindow((destinations[destination] as { readonly history?: string }).history);
    if (ms !== undefined)
      await tx.query(inSchema(declareSql, store.schema), [
        destinationQueue(destination),
        name,
        String(ms),
        definition.outbox?.producer ?? name,
      ]);
  }

  return async (tx, all, caller) => {
    type Effect = (typeof all)[number];
    const handler = runningHandler() as Partial<RunningHandler> | undefined;
    await handler?.outbox?.precede(tx, all, caller === "outbox.cancel");
    const groups = new Map<InSchema, Effect[]>();
    for (const effect of all) groups.getOrInsert(await schemaOf(tx, effect), []).push(effect);
    const query = <Row>({ text, values }: Statement) =>
      tx.query<Row>(text, values) as Promise<QueryResult<Row>>;
    const placed: Placed<Effect>[] = [];
    for (const [own, given] of groups) {
      if (caller === "outbox.cancel") await beginHistory(tx, own.store, given[0]!.destination);
      // A command may cancel an effect before any process of the consumer has connected.
      const routes = results.filter((route) => given.some((one) => one.destination === route.destination));
      if (routes.length > 0)
        await declareResultRoutes(
          connectionOver(own.store, (text, values) => tx.query(text, values)),
          routes,
          { overrides: false },
        );
      const requested = given.map((effect) => ({ effect, item: undefined }));
      const known = await asRequestedBefore(own, { query }, requested);
      // Outside a handler, the caller may be retrying, and learns from `fresh` that nothing was added. A correction may repeat its original.
      const refuses =
        handler !== undefined && caller !== "outbox.setTimer" && knownEffectWatch.getStore() === undefined;
      const effects = refuses ? known.map((effect) => failingIfEndedUnsent(name, effect)) : known;
      placed.push({ store: own.store, given, effects });
    }
    return placed;
  };
}

const noSchema = ({ id, tenant }: NamedEffect, schema: string): InboxError =>
  new InboxError(
    "invalid-effect",
    `The effect ${showValue(id)} belongs in the schema ${showValue(schema)}, which has not been migrated or does not fit the option schemas.` +
      (tenant === "" ? " If it belongs to a tenant, pass tenant." : ""),
  );
