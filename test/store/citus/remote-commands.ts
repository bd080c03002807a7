import pg from "pg";

/** What the coordinator has sent to a worker. */
export interface RemoteCommand {
  /** The coordinator's session, and its connection to the worker. */
  readonly session: object;
  readonly connection: string;
  readonly server: string;
  readonly text: string;
  /** The functions that sent it. */
  readonly where: string;
}

/** Settings for a pool, and a list that grows with what Citus sends for it. */
export function recordRemoteCommands(): {
  readonly config: { readonly Client: typeof pg.Client; readonly options: string };
  readonly commands: RemoteCommand[];
} {
  const commands: RemoteCommand[] = [];
  class Client extends pg.Client {
    constructor(config?: pg.ClientConfig) {
      super(config);
      this.on("notice", ({ message = "", detail = "", where = "" }) => {
        const server = /^on server \S+@(\S+) /.exec(detail)?.[1];
        const text = message.replace(/^issuing /, "");
        if (server !== undefined) commands.push({ session: this, connection: detail, server, text, where });
      });
    }
  }
  return { config: { Client, options: "-c citus.log_remote_commands=on" }, commands };
}

/** How the transactions that changed an account were committed on its worker: `PREPARE` in two phases, `COMMIT` in one. */
export function commitsOfAccounts(commands: readonly RemoteCommand[]): readonly string[] {
  const ends = commands.flatMap(({ session, connection, text }, at) => {
    if (!/^UPDATE \S*account/.test(text)) return [];
    const end = commands
      .slice(at)
      .find(
        (one) =>
          one.session === session &&
          one.connection === connection &&
          /^(?:COMMIT|PREPARE|ROLLBACK)/.test(one.text),
      );
    return /^(?:COMMIT|PREPARE)/.exec(end?.text ?? "") ?? [];
  });
  return [...new Set(ends)];
}
