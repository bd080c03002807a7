/** Whether a value is in an array parameter. With `= any`, a scan would parse the array again for each row. */
export const among = (parameter: string, type = "uuid"): string =>
  `in (select unnest(${parameter}::text::${type}[]))`;

/** A digest as 32 hex digits. */
export const hexOf = (digest: string): string => `replace(${digest}::text, '-', '')`;

/** Whether a column has the digest that `hex` gives in hex digits, or a `siblingDigest` of it. An index on the column finds these. */
export const isSibling = (column: string, hex: string): string =>
  `${column} between rpad(left(${hex}, 20), 32, '0')::uuid and rpad(left(${hex}, 20), 32, 'f')::uuid`;
