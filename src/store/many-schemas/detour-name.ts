/** The consumer under which the messages of a schema wait in `home` while the schema is away. */
export const detourName = (consumer: string, schema: string): string => `${consumer}@${schema}`;

/** The parts of such a name. `undefined` if it cannot be one. */
export function detourIn(name: string): { readonly consumer: string; readonly schema: string } | undefined {
  const at = name.lastIndexOf("@");
  return at < 0 ? undefined : { consumer: name.slice(0, at), schema: name.slice(at + 1) };
}
