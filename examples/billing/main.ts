import billing from "./billing.ts";

// Starts the queue, the webhooks, the mails and /health. SIGTERM stops them in good order.
const service = await billing.start();
await service.finished;
