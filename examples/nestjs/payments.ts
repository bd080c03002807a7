// A method for each type of event.
import { Inject, Injectable } from "@nestjs/common";
import type { Message } from "transactional-inbox";
import { z } from "zod";
import { Accounts } from "./accounts.ts";

export const Payment = z.object({ account: z.string(), amount: z.int32().positive() });
export const Transfer = Payment.extend({ to: z.string() });

@Injectable()
export class Payments {
  @Inject(Accounts) private readonly accounts!: Accounts;

  received({ id, data }: Message<z.infer<typeof Payment>>): Promise<void> {
    return this.accounts.book(id, [data]);
  }

  refunded({ id, data: { account, amount } }: Message<z.infer<typeof Payment>>): Promise<void> {
    return this.accounts.book(id, [{ account, amount: -amount }]);
  }

  transferred({ id, data: { account, to, amount } }: Message<z.infer<typeof Transfer>>): Promise<void> {
    return this.accounts.book(id, [
      { account, amount: -amount },
      { account: to, amount },
    ]);
  }
}
