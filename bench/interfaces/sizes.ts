/** How many rows of each kind a database has. */
export interface Size {
  readonly ids: number;
  /** Waiting messages. There are as many waiting effects, and as many messages and effects in the histories. */
  readonly waiting: number;
  /** Open quarantine entries. The history has as many ignored messages. */
  readonly quarantined: number;
  readonly keys: number;
  readonly tenants: number;
}

/** The small database is a thousandth of the full size. */
export const smallScale = 0.001;

/** Returns a part of the full size. A key has four waiting messages at every scale. */
export const sizeAt = (scale: number): Size => ({
  ids: Math.round(10_000_000 * scale),
  waiting: Math.round(1_000_000 * scale),
  quarantined: Math.round(100_000 * scale),
  keys: Math.round(250_000 * scale),
  tenants: Math.max(10, Math.round(1_000 * scale)),
});
