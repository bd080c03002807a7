/** Shows a figure as a whole number, or with two digits if it is small. */
export const show = (value: number): string =>
  value.toLocaleString(
    "en",
    Math.abs(value) < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 },
  );

/** Returns a table for `bench/README.md`. */
export const markdownTable = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
