import { connect } from "amqplib";
import { writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { chosenHome, programPath, startBroker, type Broker } from "./broker.ts";

const host = "127.0.0.1";

export interface RabbitmqFacts {
  readonly host: string;
  readonly port: number;
  /** With user and password. */
  readonly url: string;
  /** Where the management plugin answers, for the same user. */
  readonly management?: string | undefined;
}

/** The folders of RabbitMQ's scripts, and of the Erlang that they need. */
function installation(): { readonly scripts: string; readonly erlangBin: string } {
  const home = chosenHome("rabbitmq");
  if (home) return { scripts: join(home, "lib/rabbitmq/sbin"), erlangBin: join(home, "bin") };
  return {
    // The program on the PATH changes to another account first. The real one lies beside this file.
    scripts: dirname(programPath("rabbitmq-server-wait", "/usr/lib/rabbitmq/bin")),
    erlangBin: dirname(programPath("epmd", "/usr/lib/erlang/bin")),
  };
}

/** Starts RabbitMQ with its management plugin. TEST_RABBITMQ chooses another version than the system's. */
export const startRabbitmq = (): Promise<Broker<RabbitmqFacts>> =>
  startBroker(["amqp", "erlang", "epmd", "management"], async (directory, ports) => {
    const { amqp: port = 0, erlang, epmd, management } = ports;
    const at = (name: string): string => join(directory, name);
    const { scripts, erlangBin } = installation();
    const url = `amqp://guest:guest@${host}:${port}`;
    const settings = {
      "log.console": true,
      "log.file": false,
      "disk_free_limit.absolute": "50MB",
      "management.tcp.ip": host,
      "management.tcp.port": management,
    };
    const lines = Object.entries(settings).map(([name, value]) => `${name} = ${value}\n`);
    writeFileSync(at("rabbitmq.conf"), lines.join(""));
    // How late the counts of quorum queues may be, in milliseconds.
    writeFileSync(at("advanced.config"), "[{rabbit, [{quorum_tick_interval, 100}]}].\n");
    writeFileSync(at("enabled_plugins"), "[rabbitmq_management].\n");
    const names = { ERL_EPMD_PORT: String(epmd), ERL_EPMD_ADDRESS: host };
    return {
      facts: { host, port, url, management: `http://${host}:${management}` },
      commands: [
        // Erlang would start this by itself, as a daemon that stays.
        {
          program: join(erlangBin, "epmd"),
          args: ["-port", String(epmd), "-address", host],
        },
        {
          program: join(scripts, "rabbitmq-server"),
          args: [],
          env: {
            ...names,
            PATH: [erlangBin, process.env["PATH"]].join(delimiter),
            HOME: directory,
            RABBITMQ_NODENAME: `inbox${port}@localhost`,
            RABBITMQ_NODE_IP_ADDRESS: host,
            RABBITMQ_NODE_PORT: String(port),
            RABBITMQ_DIST_PORT: String(erlang),
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "-kernel inet_dist_use_interface {127,0,0,1} +sbwt none",
            RABBITMQ_CONF_ENV_FILE: at("none.conf"),
            RABBITMQ_CONFIG_FILE: at("rabbitmq.conf"),
            RABBITMQ_ADVANCED_CONFIG_FILE: at("advanced.config"),
            RABBITMQ_ENABLED_PLUGINS_FILE: at("enabled_plugins"),
            RABBITMQ_MNESIA_BASE: at("data"),
            RABBITMQ_LOG_BASE: at("logs"),
            RABBITMQ_PID_FILE: at("rabbitmq.pid"),
          },
        },
      ],
      async check() {
        const connection = await connect(url, { timeout: 3_000 });
        connection.on("error", () => undefined);
        await connection.createChannel();
        await connection.close();
      },
    };
  });

/** The broker that AMQP_URL names, and RABBITMQ_MANAGEMENT_URL. */
export function givenRabbitmq(): RabbitmqFacts | undefined {
  const url = process.env["AMQP_URL"];
  if (!url) return undefined;
  const { hostname, port } = new URL(url);
  const management = process.env["RABBITMQ_MANAGEMENT_URL"] || undefined;
  return { host: hostname, port: Number(port || "5672"), url, management };
}
