import { test } from "node:test";
import { sent } from "../../src/relay/answer.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, gate, openDestination, startRelay, takeEffects, until } from "./support.ts";

test("after a relay died, a destination that hangs stops neither new nor suspect effects of another", async (t) => {
  const place = await testOutbox(t);
  const request = (id: string, destination: string): Promise<unknown> =>
    place.commit((client) => place.outbox.send(client, effect(id, { destination, key: id })));
  for (const destination of ["mail", "payments"]) {
    await openDestination(place.store, destination);
    for (const id of ["suspect-1", "suspect-2"]) await request(id, destination);
    await takeEffects(place.store, destination);
  }
  await request("new", "mail");
  await place.pool.query(
    `update slot set leased_until = now() - interval '1 second' where leased_until is not null;
     insert into worker (id, queue, lease_until) values (gen_random_uuid(), '>', now() - interval '1 second')`,
  );
  const back = gate();
  const paid: string[] = [];
  let hanging = 0;
  await startRelay(t, place, {
    mail: {
      timeoutMs: 3_600_000,
      async deliver() {
        hanging++;
        await back.opened;
        throw new Error("It is too late.");
      },
    },
    payments: ({ id }: Effect) => (paid.push(id), sent()),
  });
  await until(() => hanging === 2);
  await request("new", "payments");
  await until(() => paid.length === 3);
  back.open();
});
