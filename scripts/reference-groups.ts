// The order of the reference. What a service with `defineConsumer` needs comes first, and the lower-level calls come last.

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
    calls: names("createOutbox effectResults effectIdOf"),
    objects: names("Outbox"),
  },
  {
    title: "Operating",
    calls: names(
      "migrate printMigrations doctor subscribe createAdmin reconcile sentFile sentInbox sentQuery",
    ),
    objects: names("Admin"),
  },
];

/** What `defineConsumer` makes needless, from all import paths. */
export const lowerLevel: ExportGroup = {
  title: "Lower-level calls",
  calls: names(
    "postgres createInbox batch startService runDue httpReceiver createRelay InboxModule InboxHandler Inboxes",
  ),
  objects: names("Inbox Work Relay"),
};

/** The objects whose members `docs/reference/api.md` lists. */
export const withMembers: readonly string[] = [...mainGroups, lowerLevel].flatMap(({ objects }) => objects);

/** The types with which the pages in `docs/reference/options/` begin. */
export const declaredTypes: readonly string[] = names(
  "ConsumerDefinition RouteDefinition Webhook OwnDestination MadeDestination RetryOptions StartOptions ConsumerChanges " +
    "Message RouteContext RouteOutbox HandlerEffect Effect",
);

/** The options of the lower-level calls, which have a page of their own. */
export const lowerLevelTypes: readonly string[] = names(
  "InboxOptions PostgresOptions ManySchemasOptions CallOptions RunOptions WorkerOptions WorkOptions HandlerContext HandlerOutbox " +
    "ServiceOptions RunDueOptions OnceOptions HttpReceiverOptions RelayOptions RelayStartOptions InboxModuleOptions InboxHandlerOptions",
);
