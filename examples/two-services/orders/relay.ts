// The relay of the orders service: sends the effects that are in its outbox. Run as many of these as you like.
import { orders } from "./orders.ts";

const service = await orders.start({ port: false });
await service.finished;
