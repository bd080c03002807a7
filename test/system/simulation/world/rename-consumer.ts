import type { MessageHandler, Route } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import { doubledPromise } from "../check/safety.ts";
import { consumer, type EffectBody } from "../protocol.ts";
import { declare } from "./declare.ts";
import type { World } from "./world.ts";
import { resultOf } from "../../../support/failed-call.ts";

/** The recipe of docs/operations/adopting.md. */
const withOldConsumer =
  (old: Route, handler: MessageHandler): MessageHandler =>
  async (message, context) => {
    const { outcome } = await old.processInTransaction(context.tx, message, () => undefined);
    if (outcome === "applied") return handler(message, context);
  };

/** Renames another consumer of the application while its messages and their copies arrive. It requests one mail for each key. */
export async function renameConsumer(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const { journal } = world;
  const oldName = `mailer${random.whole(1, 999_999)}`;
  const mailOf = (key: string): EffectBody => ({
    destination: "mail",
    odd: false,
    lifetimeMs: undefined,
    of: key,
    by: oldName,
  });
  const applied: string[] = [];
  const handler: MessageHandler = ({ id, key }, { outbox, afterCommit }) => {
    outbox.send({ destination: "mail", id: `${oldName}/${key}`, json: mailOf(key!) });
    afterCommit(() => void applied.push(id));
  };
  // Both names must have one producer. With that of the service, its relay sends their mails.
  const outbox = { producer: consumer };
  const old = declare(world, oldName, { outbox, routes: { notes: { handler } } }).route("notes");
  const renamed = declare(world, `new-${oldName}`, {
    formerConsumer: oldName,
    outbox,
    routes: { notes: { handler: withOldConsumer(old, handler) } },
  }).route("notes");

  const deliveries = 12;
  for (let n = 0; n < deliveries; n++) {
    const number = random.whole(1, 6);
    const message = { producer: "crm", id: `note${number}`, key: `customer${number % 3}`, payload: "{}" };
    // More and more processes have the new name.
    const { settle } = await (random.chance(n / deliveries) ? renamed : old).process(message).catch(resultOf);
    if (settle === "ack") journal.requested.push(mailOf(message.key));
  }
  journal.expect(
    doubledPromise,
    new Set(applied).size === applied.length,
    `${oldName} applied ${applied.join(", ")}`,
  );
  return oldName;
}
