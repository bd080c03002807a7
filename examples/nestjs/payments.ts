// A method for each type of event.
import { Inject, Injectable } from "@nestjs/common";
import type { Message } from "transactional-inbox";
import { InboxHandler } from "transactional-inbox/nestjs";
import { z } from "zod";
import { Accounts } from "./accounts.ts";

const accounting = { consumer: "accounting", source: "payments", others: "ignore" } as const;

const Payment = z.object({ account: z.string(), amount: z.int32().positive() });
const Transfer = Payment.extend({ to: z.string() });

@Injectable()
export class Payments {
  @Inject(Accounts) private readonly accounts!: Accounts;

  @InboxHandler({ ...accounting, type: "payment.received", payloadSchema: Payment })
  received({ id, data }: Message<z.infer<typeof Payment>>): Promise<void> {
    return this.accounts.book(id, [data]);
  }

  @InboxHandler({ ...accounting, type: "payment.refunded", payloadSchema: Payment })
  refunded({ id, data: { account, amount } }: Message<z.infer<typeof Payment>>): Promise<void> {
    return this.accounts.book(id, [{ account, amount: -amount }]);
  }

  @InboxHandler({ ...accounting, type: "money.transferred", payloadSchema: Transfer })
  transferred({ id, data: { account, to, amount } }: Message<z.infer<typeof Transfer>>): Promise<void> {
    return this.accounts.book(id, [
      { account, amount: -amount },
      { account: to, amount },
    ]);
  }
}
