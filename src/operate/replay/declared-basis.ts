import type { Store } from "../../store/store.ts";
import { chooserFor, type Chooser } from "./choose.ts";
import { watchDoubts } from "./doubts.ts";
import type { Declared, ReplayBasis } from "./replay-basis.ts";

/** The basis of a route's replay, whose option `inbox` holds the route's options. It lists its doubts, and infers nothing. */
export const declaredBasis = (declared: Declared): ReplayBasis => ({
  declared,
  homeOf: () => Promise.resolve(declared.home),
  async chooserFor(store, target, { originals, home }) {
    const ofAll = await chooserFor(store, target, { originals, home: home?.store });
    return { originals, ...(await watchDoubts(store, { ...target, originals }, inOwnSchema(store, ofAll))) };
  },
});

/** Leaves out the messages for which the consumer's function `schema` names another schema. */
const inOwnSchema =
  ({ schema, schemaFor }: Store, choose: Chooser): Chooser =>
  async (messages) =>
    (await choose(messages)).map((choice, i) =>
      schemaFor === undefined || schemaFor(messages[i]!) === schema ? choice : "elsewhere",
    );
