import type { Inbox, MessageHandler } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import { doubledPromise } from "../check/safety.ts";
import type { EffectBody } from "../protocol.ts";
import { isSince } from "../release-names.ts";
import type { World } from "./world.ts";

/** The recipe of docs/operations/adopting.md. */
const withOldConsumer =
  (old: Inbox, handler: MessageHandler): MessageHandler =>
  async (message, context) => {
    const { outcome } = await old.processInTransaction(context.tx, message, () => undefined);
    if (outcome === "applied") return handler(message, context);
  };

/** Renames another consumer of the application while its messages and their copies arrive. It requests one mail for each key. */
export async function renameConsumer(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const { journal, release } = world;
  const oldName = `mailer${random.whole(1, 999_999)}`;
  const options = { store: world.store(), logger: world.loggerOf(oldName) };
  // Since 0.4.0, the recipe keeps the producer of the effects.
  const former = isSince(release.name, "bdd1d3b9")
    ? { formerConsumer: oldName, outbox: { producer: oldName } }
    : {};
  const old = release.product.core.createInbox({ ...options, consumer: oldName });
  const renamed = release.product.core.createInbox({ ...options, ...former, consumer: `new-${oldName}` });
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

  const deliveries = 12;
  for (let n = 0; n < deliveries; n++) {
    const number = random.whole(1, 6);
    const message = { producer: "crm", id: `note${number}`, key: `customer${number % 3}`, payload: "{}" };
    // More and more processes have the new name.
    const { settle } = await (random.chance(n / deliveries)
      ? renamed.process(message, withOldConsumer(old, handler))
      : old.process(message, handler));
    if (settle === "ack") journal.requested.push(mailOf(message.key));
  }
  journal.expect(
    doubledPromise,
    new Set(applied).size === applied.length,
    `${oldName} applied ${applied.join(", ")}`,
  );
  return oldName;
}
