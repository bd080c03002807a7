import assert from "node:assert/strict";
import { test } from "node:test";
import type * as current from "../../src/index.ts";
import { ann } from "../consumer/later.ts";
import { payouts } from "../consumer/payouts.ts";
import { importReleased } from "./build-release.ts";

const previous = (await importReleased("51baf43b", ["src/index.ts"])) as typeof current;
const bank = { destination: "bank" };

test("a relay and an operator of 0.13.0 end no effect without its result", async (t) => {
  const it = await payouts(t);
  const deliver = ({ type }: { readonly type: string | undefined }) =>
    type === "paid"
      ? previous.sent({ id: "po_1" })
      : type === "refused"
        ? previous.refused("No such account.")
        : previous.again("No answer.", { ambiguous: type === "unclear", afterMs: 86_400_000 });
  const old = it.closing(
    previous.defineConsumer({ ...it.options, routes: {}, destinations: { bank: deliver } }),
  );
  const admin = previous.createAdmin({ store: previous.postgres(it.pool) });
  for (const id of ["paid", "refused", "busy", "unclear"]) await it.payOut(id);
  await it.payOut("late", { type: "busy" });
  await it.payOut("late in doubt", { type: "unclear" });
  await old.runDue({ timeLimitMs: 60_000 });
  for (const id of ["busy", "unclear"]) await admin.cancel({ ...bank, producer: "shop", id }, ann);
  await it.expireAll();
  await old.runDue({ timeLimitMs: 60_000 });
  await admin.decideMany("discard", bank, { ...ann, expected: 3 });

  assert.deepEqual(await it.fates(), ["busy cancelled", "late expired", "paid sent", "refused discarded"]);
  assert.partialDeepStrictEqual(it.results, [{ id: "paid", result: { id: "po_1" } }]);
  const open = await it.admin.listQuarantine(bank);
  assert.deepEqual(open.map(({ messageId }) => messageId).sort(), ["late in doubt", "unclear"]);
});
