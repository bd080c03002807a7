import { randomBytes } from "node:crypto";
import pg from "pg";
import { ignore } from "../../../src/errors.ts";
import { tables } from "./clients.ts";
import type { Stored } from "./judge.ts";
import type { Library } from "./library.ts";

/** A new database for programs, as an observer sees it. */
export interface Database extends AsyncDisposable {
  /** Returns its URL, for connections with this application name. */
  urlFor(application: string): string;
  /** Returns what the runs of one message, page or program have left. */
  storedOf(id: string): Promise<Required<Stored>>;
  /** Returns the stored error of a message that has failed. */
  errorOf(id: string): Promise<string | undefined>;
  openTransactions(application: string): Promise<number>;
  endSessions(application: string): Promise<void>;
}

export async function newDatabase(serverUrl: string, { migrate }: Library): Promise<Database> {
  const name = `programs_${randomBytes(6).toString("hex")}`;
  const admin = new pg.Pool({ connectionString: serverUrl, max: 1 });
  await admin.query(`create database ${name}`);
  const urlFor = (application: string): string =>
    Object.assign(new URL(serverUrl), { pathname: name, search: `application_name=${application}` }).href;
  const observer = new pg.Pool({ connectionString: urlFor("observer"), max: 2 }).on("error", ignore);
  await migrate(observer);
  await observer.query(tables);
  const ask = async (text: string, value: string) =>
    (await observer.query<{ id: string; xid: string }>(text, [value])).rows;
  const sessions = "from pg_stat_activity where datname = current_database() and application_name = $1";

  return {
    urlFor,
    async storedOf(id) {
      const rows = await ask(
        `select id, xid % 4294967296 as xid from (select id, xid from account union all select id, xid from transfer) t
         where starts_with(id, $1 || '.')`,
        id,
      );
      const effects = await ask(
        "select message_id as id from inbox.waiting where starts_with(message_id, $1 || '.')",
        id,
      );
      const [claim] = await ask(
        `select xmin::text as xid from inbox.message
         where message_id = $1 and processed_at is not null and handler_version <> '(ignored)'`,
        id,
      );
      return {
        rows: new Map(rows.map((row) => [row.id, row.xid])),
        effects: new Set(effects.map((row) => row.id)),
        claim: claim?.xid,
      };
    },
    async errorOf(id) {
      const stored = "select error as id from inbox.quarantine where message_id = $1";
      return (await ask(`${stored} union all select error from inbox.attempt where message_id = $1`, id))[0]
        ?.id;
    },
    openTransactions: async (application) =>
      (await ask(`select ${sessions} and xact_start is not null`, application)).length,
    endSessions: async (application) =>
      void (await ask(`select pg_terminate_backend(pid, 5000) ${sessions}`, application)),
    async [Symbol.asyncDispose]() {
      await observer.end();
      await admin.query(`drop database ${name} with (force)`);
      await admin.end();
    },
  };
}
