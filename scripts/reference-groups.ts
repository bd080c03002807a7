// The order of the reference.

/** A part of `docs/reference/api.md`. */
export interface ExportGroup {
  readonly title: string;
  /** The functions and other values, in the order in which they are listed. */
  readonly calls: readonly string[];
  /** The objects whose members are listed after the calls. */
  readonly objects: readonly string[];
}

const names = (text: string): readonly string[] => text.split(" ");

/** The parts of the main import path. An export that none of them names is listed after them. */
export const mainGroups: readonly ExportGroup[] = [
  {
    title: "Declaring a consumer",
    calls: names("defineConsumer formats byType ids versions offsets idempotent typeormRepositories"),
    objects: names("Consumer Route Service formats"),
  },
  {
    title: "In handlers and destinations",
    calls: names(
      "sql statement quarantine retryIn ignored joined afterCommit detached PermanentError sent again refused",
    ),
    objects: [],
  },
  {
    title: "Messages and files",
    calls: names("createMessage receiveMessage isRejected ndjson documents"),
    objects: names("Run"),
  },
  {
    title: "Effects outside a handler",
    calls: names("effectResults effectIdOf"),
    objects: names("Outbox"),
  },
  {
    title: "Operating",
    calls: names(
      "postgres migrate printMigrations doctor subscribe createAdmin reconcile sentFile sentInbox sentQuery",
    ),
    objects: names("Admin"),
  },
];

/** The objects whose members `docs/reference/api.md` lists. */
export const withMembers: readonly string[] = mainGroups.flatMap(({ objects }) => objects);

/** The types with which the pages in `docs/reference/options/` begin. */
export const declaredTypes: readonly string[] = names(
  "ConsumerDefinition RouteDefinition Webhook Schedule OwnDestination MadeDestination RetryOptions StartOptions ConsumerChanges " +
    "Message RouteContext RouteOutbox HandlerEffect Effect",
);
