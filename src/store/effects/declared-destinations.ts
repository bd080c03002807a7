/** The destinations of a consumer's release. */
export interface DeclaredDestinations {
  readonly consumer: string;
  readonly formerConsumer?: string | undefined;
  /** The producers whose effects its relay sends. */
  readonly producers: readonly string[];
  readonly destinations: readonly string[];
  /** Each name and former name of a route, with that route. */
  readonly routes: readonly (readonly [name: string, route: string])[];
}
