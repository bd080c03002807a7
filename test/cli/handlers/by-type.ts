import { z } from "zod";
import { byType } from "../../../src/inbox/handlers/by-type.ts";

export const options = { name: "accounting" };

const handler = (): never[] => [];

export default byType(
  { paid: { validate: z.object({ amount: z.number() }), handler } },
  {
    others: byType(
      { refunded: { validate: z.object({ reason: z.string() }), handler } },
      { others: "ignore" },
    ),
  },
);
