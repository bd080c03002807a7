/** Prisma's own description of a call. */
export interface Request {
  /** `itx` is the transaction of a callback. */
  readonly transaction?: { readonly kind: string; readonly id?: string } | undefined;
  readonly action?: string;
  readonly args?: unknown;
}

/** The text of a raw statement, or "". */
function textOf(args: unknown): string {
  const text: unknown = Array.isArray(args) ? args[0] : (args as { text?: unknown } | undefined)?.text;
  return typeof text === "string" ? text : "";
}

/** The SQL for a model does not exist yet, so a word stands for it. */
export function wordFor(action: string): string | undefined {
  if (/^(?:create|update|upsert|delete)/.test(action)) return "update";
  return /^(?:find|count|aggregate|groupBy)/.test(action) ? "select" : undefined;
}

/** The text of a call, or a word that stands for it. */
export const statementOf = ({ action = "", args }: Request): string => wordFor(action) ?? textOf(args);
