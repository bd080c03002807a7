/** The name of a version of a projection, `balances@3`, or of a correction, `accounting#rounding`, in its parts. */
export interface Descent {
  readonly name: string;
  readonly version: number | undefined;
  readonly isCorrection: boolean;
}

/** Splits the name of a consumer or producer. Returns `undefined` for an ordinary one. */
export function descentOf(consumer: string): Descent | undefined {
  if (!/[@#]/.test(consumer)) return undefined;
  const [, name = consumer, version, correction] =
    /^(.+?)(?:@([1-9]\d{0,9}))?(#[^#]+)?$/s.exec(consumer) ?? [];
  if (name === consumer) return undefined;
  return {
    name,
    version: version === undefined ? undefined : Number(version),
    isCorrection: correction !== undefined,
  };
}

/** The name that a consumer or producer shares with its other versions and its corrections. */
export const familyOf = (name: string): string => descentOf(name)?.name ?? name;
