// One process of examples/marketplace, with short waits. In the bad release, every handler throws after its work.
import marketplace, { transfer } from "../../../examples/marketplace/marketplace.ts";

const isBad = process.argv[2] === "bad";

const service = await marketplace
  .with({
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    workerLeaseMs: 1_500,
    retry: { delayMs: 200, maxDelayMs: 1_000 },
    destinations: {
      provider: {
        deliver: transfer,
        timeoutMs: 1_000,
        retry: { delayMs: 200, maxDelayMs: 1_000, idempotencyWindowMs: 6_000 },
      },
    },
    async around(_, next) {
      await next();
      if (isBad) throw new TypeError("Cannot read properties of undefined");
    },
  })
  .start({ port: 0, host: "127.0.0.1" });
process.once("disconnect", () => process.exit());
process.send!(service.port!);
await service.finished;
