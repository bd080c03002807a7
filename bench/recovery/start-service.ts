import { join } from "node:path";
import { startFaultProxy, type FaultProxy } from "../../test/support/fault-proxy.ts";
import { startProgram, type RunningProgram } from "../start-program.ts";
import type { BrokerInlet, Inlet } from "./inlets/inlet.ts";
import { kafkaInlet } from "./inlets/kafka-inlet.ts";
import { rabbitmqInlet } from "./inlets/rabbitmq-inlet.ts";
import { WebhookSender } from "./inlets/webhook-sender.ts";
import { lanesOf, type Job, type Request, type Tuning, type Way } from "./job.ts";
import { createLedger } from "./ledger.ts";
import { Service } from "./service.ts";

/** One version of the inbox. */
export interface Side {
  readonly name: string;
  /** The URL of its bundle. */
  readonly library: string;
}

/** The service that a cell measures, and the servers that it uses. */
export interface Plan {
  readonly side: Side;
  readonly way: Way;
  readonly replicas: number;
  readonly serverUrl: string;
  /** The addresses of the way's broker, if it has one. */
  readonly broker: string[];
}

export interface ServiceOptions extends Tuning {
  /** Whether the replicas reach the database through a proxy, which can delay it. */
  readonly isProxied?: boolean;
}

/** Starts a service in its own database, and calls `use`. It then verifies all events, and removes the service. */
export async function withService<Result>(
  plan: Plan,
  options: ServiceOptions,
  use: (service: Service) => Promise<Result>,
): Promise<Result> {
  const { side, way, serverUrl } = plan;
  const endSteps: (() => unknown)[] = [];
  try {
    const ledger = await createLedger(serverUrl);
    endSteps.unshift(ledger.drop);
    const url = new URL(ledger.url);
    let proxy: FaultProxy | undefined;
    if (options.isProxied) {
      proxy = await startFaultProxy({ host: url.hostname, port: Number(url.port || "5432") });
      endSteps.unshift(proxy.close);
      url.host = `${proxy.host}:${proxy.port}`;
    }
    const broker = await brokerInletOf(plan);
    if (broker !== undefined) endSteps.unshift(broker.remove);

    const file = join(import.meta.dirname, "programs", `${way === "pg-boss" ? way : "inbox"}-replica.ts`);
    const replicas: RunningProgram<Request>[] = [];
    for (let replica = 0; replica < plan.replicas; replica++) {
      const source = broker?.sourceOf(replica);
      const job: Job = { ...options, ...side, way, replica, databaseUrl: url.href, source };
      const started = await startProgram<Request>(file, job);
      endSteps.unshift(started.stop);
      replicas.push(started);
    }

    const lanes = lanesOf(way) * plan.replicas;
    const ports = replicas.flatMap(({ port }) => port ?? []);
    // With two requests for each lane, no lane is idle and no request waits long enough to be stored.
    const sender = way === "webhooks" ? new WebhookSender(ports, 2 * lanes) : undefined;
    endSteps.unshift(() => sender?.close());
    const inlet: Inlet = broker ??
      sender ?? { send: (events) => replicas[0]!.ask({ kind: "store", events }) };
    const service = new Service({ way, lanes, ledger, replicas, inlet, sender, proxy });
    endSteps.unshift(() => service.stopTraffic());

    if (!options.startsLater) await service.warmUp();
    const result = await use(service);
    await ledger.verify(service.offered);
    return result;
  } finally {
    for (const step of endSteps) await step();
  }
}

async function brokerInletOf({ way, broker, replicas }: Plan): Promise<BrokerInlet | undefined> {
  if (way === "kafka") return kafkaInlet(broker, replicas);
  return way === "rabbitmq" ? rabbitmqInlet(broker[0]!, replicas) : undefined;
}
