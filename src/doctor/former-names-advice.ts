/**
 * Says how a route gets the messages that one consumer has stored under these names, with the line to add. The names are not shortened,
 * because people copy the line.
 */
export function formerNamesAdvice(sources: readonly string[]): string {
  const line = `formerNames: [${sources.map((source) => JSON.stringify(source)).join(", ")}]`;
  return [
    `Add ${line} to the route that should handle them, or append to the list that it has.`,
    sources.length > 1 && "If they belong to several routes, give each name to its own route.",
    sources.includes("") &&
      'The name "" stands for all messages without a source, and only one route can have it.',
  ]
    .filter(Boolean)
    .join(" ");
}
