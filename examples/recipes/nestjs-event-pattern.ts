// Gives a route the messages of NestJS's own Kafka transport. See docs/advanced/nestjs.md.
import { Controller, Inject } from "@nestjs/common";
import { EventPattern } from "@nestjs/microservices";
import { setTimeout } from "node:timers/promises";
import { DeliverAgainError } from "transactional-inbox";
import { ConsumerService } from "transactional-inbox/nestjs";

@Controller()
export class PaymentsController {
  @Inject(ConsumerService) private readonly accounting!: ConsumerService;

  @EventPattern("payments")
  async credit(payment: { id: string; account: string; amount: number }) {
    const message = { producer: "payments", id: payment.id, payload: JSON.stringify(payment) };
    try {
      await this.accounting.consumer.route("payments").process(message);
    } catch (error) {
      // Wait before the next attempt, but less than Kafka's session timeout.
      if (error instanceof DeliverAgainError) await setTimeout(Math.min(error.retryAfterMs, 10_000));
      throw error;
    }
  }
}
