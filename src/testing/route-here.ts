import { definitionOf, type Consumer as Declared } from "../consumer/define-consumer.ts";
import { routeOf } from "../consumer/bind-route.ts";
import { partsFound } from "../consumer/route-message.ts";
import { openRouteOf } from "../consumer/route.ts";
import { invalidOption } from "../errors.ts";
import type { Handler } from "../inbox/handler.ts";
import { injectionOf } from "../inbox/handlers/injection.ts";
import { createLog } from "../observe/log.ts";
import { within } from "../util/within.ts";
import { consumerOn, openPool, silent, type Consumer, type Place, type Prepare } from "./consumer.ts";
import { checkDeclared, onDatabase } from "./on-database.ts";
import type { PartsIn } from "./samples.ts";

/** A route of a declared consumer, to be certified. */
export interface CertifiedRoute {
  readonly prepare: Prepare;
  readonly consumer: Declared;
  readonly route: string;
}

type OwnPlace = Place & { readonly close: () => Promise<unknown> };

/** A route in this process. Each list of messages gets a pool of its own, so that a small pool hides no race. Throws `invalid-option`. */
export function routeHere({
  consumer,
  route,
  prepare,
}: CertifiedRoute): Consumer & { readonly partsIn: PartsIn } {
  checkDeclared(consumer);
  consumer.route(route);
  const { routes, keepResults } = definitionOf(consumer);
  const parts = routeOf(route, routes[route]!, { keepResults, log: createLog(silent) });
  const needed = injectionOf(parts.definition.handler);
  if (needed !== undefined)
    throw invalidOption(
      `The handler needs ${needed.name} from NestJS, so it cannot be certified. Test it with the test kit.`,
    );
  // The comparison reads effects from the schema `inbox`, and leaves only that schema out.
  const plain = { schema: "inbox", schemas: undefined, payloadKeys: undefined, onProblem: undefined };
  const certified = consumer.with({ ...plain, logger: silent });

  async function open(url: string): Promise<OwnPlace> {
    const spare = await openPool(url);
    const moved = await onDatabase(certified, url, spare);
    const close = (): Promise<unknown> => Promise.all([moved.close(), within(spare.end(), 2_000)]);
    try {
      if (definitionOf(moved.consumer).pool === spare) await spare.query("select");
      const { options } = await openRouteOf(moved.consumer.route(route));
      return { pool: definitionOf(moved.consumer).pool, own: options, close };
    } catch (error) {
      await close();
      throw error;
    }
  }

  const places: OwnPlace[] = [];
  const here = consumerOn(parts.bind(parts.definition.handler as Handler), prepare, {
    async open(url, count) {
      while (places.length < count) places.push(await open(url));
      return places;
    },
    close: () => Promise.all(places.splice(0).map(({ close }) => close())),
  });
  return { ...here, partsIn: (message) => partsFound(parts, message) };
}
