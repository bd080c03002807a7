import { z } from "zod";
import { byType } from "../../../src/inbox/handlers/by-type.ts";

const handle = (): never[] => [];

export default byType(
  { paid: { schema: z.object({ amount: z.number() }), handle } },
  {
    others: byType({ refunded: { schema: z.object({ reason: z.string() }), handle } }, { others: "ignore" }),
  },
);
