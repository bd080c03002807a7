import type { Intake, Source } from "../../src/index.ts";
import { finished, job } from "./serve.ts";

/** Gives `run` a source without a broker, and resolves with the intake to which the program delivers its backlog. */
export async function openBacklog(run: (source: Source) => unknown): Promise<Intake> {
  const intake: Intake = await new Promise<Intake>((started) => {
    const source: Source = {
      name: "backlog",
      byOffset: job.protect === "offsets",
      start: async (given) => started(given),
      async settle(settled) {
        for (const [delivery, { kind }] of settled) {
          if (kind === "ack") finished(1);
          else void intake.deliver([{ ...delivery, redelivered: true }]);
        }
      },
      async stop() {},
      async close() {},
    };
    run(source);
  });
  return intake;
}
