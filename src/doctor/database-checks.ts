import { ifAny, type Check } from "./check.ts";
import { lostMessages } from "./lost-messages.ts";
import { placementProblem } from "./placement-watch.ts";

/** Why the inbox cannot work, or loses messages. */
export const databaseChecks = {
  /** The database accepts no changes. */
  "read-only": ({ server }) =>
    server.readOnly && {
      problem: "The database is read only, so no message can be applied.",
      why: "After a failover it may be a standby. Some providers also do this when the disk is full.",
      fix: "Connect to the primary, or make room on its disk.",
    },

  /** PgBouncer is in statement mode. */
  "pooler-mode": ({ allowsTransactions }) =>
    !allowsTransactions && {
      problem: "The connection is lost as soon as a transaction begins.",
      why: "Every message needs a transaction, so none can be applied.",
      fix: "PgBouncer does this in statement mode. Set pool_mode = transaction.",
    },

  /** The role lacks privileges. */
  "rights-missing": ({ server: { role }, tables }) =>
    ifAny(tables.forbidden, (list) => ({
      problem: `The role ${role} may not use ${list}.`,
      why: "Processes with this role fail. What waits was not checked, because this needs the same rights.",
      fix: "Run this as the role that owns the tables:",
      commands: [`inbox migrate --role ${role}`],
    })),

  /** `fsync` or `synchronous_commit` is off. */
  "commits-lost": ({ server: { role, unsafe } }) =>
    ifAny(unsafe, (list) => ({
      problem: `PostgreSQL can lose commits. This must be on: ${list}.`,
      why: "After a crash the last changes are gone. Their messages are acknowledged, so they do not come again.",
      fix: "Turn it on, then restart the processes of the inbox:",
      commands: unsafe
        .map((name) => `alter ${name === "fsync" ? "system" : `role ${role}`} set ${name} = on;`)
        .concat("select pg_reload_conf();"),
    })),

  /** On Citus, a message's id and the handler's changes might not commit together. See docs/advanced/scaling.md. */
  "citus-placement": ({ tablesApart }) => placementProblem(tablesApart),

  /** Messages may be missing after a failover. See docs/operations/failover.md. */
  "messages-lost": ({ sources }) =>
    lostMessages(sources.flatMap(({ consumer, lost }) => (lost === undefined ? [] : [{ consumer, lost }]))),
} satisfies Record<string, Check>;
