/** The key under which options carry other values for constants. Tests shorten times like this, and a replay adds its hooks. */
export const tuning: unique symbol = Symbol("tuning");

/** Returns the usual values, except those that the options replace. */
export function tuned<Values extends object>(options: object | undefined, usual: Values): Values {
  const given = (options as { readonly [tuning]?: object } | undefined)?.[tuning];
  if (given === undefined) return usual;
  return { ...usual, ...Object.fromEntries(Object.entries(given).filter(([name]) => name in usual)) };
}
