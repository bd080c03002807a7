import { numberArray, textArray } from "../array.ts";
import { transaction, type Connection, type StoreCore } from "../connection.ts";
import { raiseSequences } from "../raise-sequences.ts";

/** A record up to which all of its log is settled, and the server that has committed everything up to it. */
export interface SettledNote {
  readonly log: string;
  readonly offset: bigint;
  /** The first offset that is not settled, if it is known. It may be well after the record. */
  readonly next?: bigint | undefined;
  /**
   * Of all that the record holds: shows whether a log of the same name is still the same log. Empty if no record was read yet, or if
   * nothing is compared.
   */
  readonly digest: string;
  /** The history of that server, as `knownLogs` told it before the log was read. */
  readonly history: string;
}

/** What the database knows about logs. */
export interface KnownLogs {
  /** Names the history of the server. It has another one whenever it may have lost commits. */
  readonly history: string;
  /**
   * The last note of each log that has one. It was written after everything up to it, so the server has all of that. If the note
   * has another history, what was settled after it may be missing.
   */
  readonly notes: ReadonlyMap<string, SettledNote>;
}

/** What the database says to notes. */
export interface NotesAnswer {
  /** Notes with another history were not stored. */
  readonly history: string;
  /** A log is applied less far than it was settled: the database has lost commits, whatever its history says. */
  readonly behind: boolean;
}

/** What shows that commits may have been lost. See the SQL functions with these names. */
interface Server {
  readonly history: string;
  readonly stamp: string;
}

const serverSql = "select inbox.history() as history, inbox.stamp() as stamp";

/**
 * By primary keys. No transaction of a handler locks these rows. In one order for all, so that two processes cannot deadlock. A log
 * without new records writes nothing.
 */
const noteSql = `
with noted as (
  insert into inbox.log as l (consumer, log, epoch, settled_offset, settled_digest, settled_range, history, stamp)
  select $1::text, log, 0, settled_offset, settled_digest, int8range(settled_offset, greatest(next_offset, settled_offset + 1)),
         $6::text, $7::text
    from unnest($2::text::text[], $3::text::bigint[], $4::text::text[], $5::text::bigint[])
      as g (log, settled_offset, settled_digest, next_offset)
   order by log
  on conflict (consumer, log) do update
    set settled_offset = excluded.settled_offset, settled_digest = excluded.settled_digest,
        settled_range = excluded.settled_range, history = excluded.history, stamp = excluded.stamp
    where (l.settled_offset, l.settled_digest, l.settled_range, l.history, l.stamp)
          is distinct from (excluded.settled_offset, excluded.settled_digest, excluded.settled_range, excluded.history, excluded.stamp)
)
select o.log
  from (select * from unnest($2::text::text[], $3::text::bigint[]) as g (log, settled_offset)) given
  join inbox.log_owner o on o.consumer = $1::text and o.log = given.log
 where o.applied is null or o.applied < given.settled_offset`;

/** By primary keys. */
const beginSql = `
insert into inbox.log (consumer, log, epoch, settled_offset, settled_digest, history, stamp)
select $1::text, g.log, 0, g.settled_offset, '', $4::text, $5::text
  from unnest($2::text::text[], $3::text::bigint[]) as g (log, settled_offset)
 order by g.log
on conflict do nothing`;

/** By primary key. */
const knownSql = `
select log, settled_offset::text as "offset", settled_digest as digest, history, stamp,
       case when lower(settled_range) = settled_offset then upper(settled_range) else settled_offset + 1 end::text as next
  from inbox.log
 where consumer = $1::text and log = any ($2::text::text[]) and settled_offset is not null`;

interface NoteRow extends Partial<Server> {
  readonly log: string;
  readonly offset: string;
  readonly next: string;
  readonly digest: string;
}

const nameOf = ({ history, stamp }: Partial<Server>): string => `${history} ${stamp}`;
const copyOf = ({ stamp }: Server): string | undefined => stamp.split(" ")[0];

/**
 * Reads and writes the notes of one run. It gives the source another history whenever the database may have lost commits: after a
 * failover, in restored tables, and after a restart that lost a note of this run.
 */
export class LogNotes {
  readonly #store: StoreCore;
  readonly #consumer: string;
  /** The server that answered last, and the history that the source knows it by. */
  #last: { readonly server: Server; readonly history: string } | undefined;
  #written: readonly SettledNote[] = [];

  constructor(store: StoreCore, consumer: string) {
    this.#store = store;
    this.#consumer = consumer;
  }

  /** Notes how far logs are settled, in place of what was noted before. */
  async note(records: readonly SettledNote[]): Promise<NotesAnswer> {
    const { own, ...answer } = await transaction(this.#store, async (connection) => {
      const { server, history } = await this.#identify(connection);
      const own = records.filter((record) => record.history === history);
      if (own.length === 0) return { own, history, behind: false };
      const behind = await connection.rows(noteSql, [
        this.#consumer,
        textArray(own.map(({ log }) => log)),
        numberArray(own.map(({ offset }) => String(offset))),
        textArray(own.map(({ digest }) => digest)),
        numberArray(own.map(({ offset, next = offset + 1n }) => String(next))),
        server.history,
        server.stamp,
      ]);
      return { own, history, behind: behind.length > 0 };
    });
    if (own.length > 0) this.#written = own;
    return answer;
  }

  /**
   * What the database knows about these logs. `begins`: the first offset that is read of them. It is noted for those without a note, so
   * that a failover can be healed that loses their first records.
   */
  known(logs: readonly string[], begins: ReadonlyMap<string, bigint> = new Map()): Promise<KnownLogs> {
    return transaction<KnownLogs>(this.#store, async (connection) => {
      const { server, history } = await this.#identify(connection);
      const notes = new Map<string, SettledNote>();
      for (const { log, offset, next, digest, ...writer } of await this.#read(connection, logs)) {
        // Only the run that wrote a note can tell whether a restart has lost later ones.
        const its = nameOf(writer) === nameOf(server) ? history : `earlier ${nameOf(writer)}`;
        notes.set(log, { log, offset: BigInt(offset), next: BigInt(next), digest, history: its });
      }
      const unknown = [...begins].filter(([log]) => !notes.has(log));
      if (unknown.length > 0) {
        await connection.rows(beginSql, [
          this.#consumer,
          textArray(unknown.map(([log]) => log)),
          numberArray(unknown.map(([, begin]) => String(begin - 1n))),
          server.history,
          server.stamp,
        ]);
      }
      return { history, notes };
    });
  }

  #read(connection: Connection, logs: readonly string[]): Promise<readonly NoteRow[]> {
    return connection.rows<NoteRow>(knownSql, [this.#consumer, textArray(logs)]);
  }

  async #identify(connection: Connection): Promise<{ readonly server: Server; readonly history: string }> {
    const server = (await connection.rows<Server>(serverSql))[0]!;
    const last = this.#last;
    const continues = last !== undefined && (await this.#continues(connection, last.server, server));
    // Behind a pooler, nothing else shows that the tables have moved.
    if (last !== undefined && !continues) await raiseSequences(connection);
    return (this.#last = { server, history: continues ? last.history : nameOf(server) });
  }

  /** Whether a server has all commits of the one that answered before. */
  async #continues(connection: Connection, before: Server, now: Server): Promise<boolean> {
    if (nameOf(before) === nameOf(now)) return true;
    // If a server does not tell its history, any restart may be a failover.
    if (now.history === "" || now.history !== before.history || copyOf(now) !== copyOf(before)) return false;
    // A server that starts from a disk snapshot looks like one that was restarted.
    const written = this.#written;
    const rows = await this.#read(
      connection,
      written.map(({ log }) => log),
    );
    const stored = new Map(rows.map(({ log, offset }) => [log, BigInt(offset)]));
    return written.every(({ log, offset }) => stored.has(log) && stored.get(log)! >= offset);
  }
}
