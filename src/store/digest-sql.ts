/** Whether a value is in an array parameter. With `= any`, a scan would parse the array again for each row. */
export const among = (parameter: string, type = "uuid"): string =>
  `in (select unnest(${parameter}::text::${type}[]))`;

/** A digest as 32 hex digits. */
export const hexOf = (digest: string): string => `replace(${digest}::text, '-', '')`;
