import { demandOf, type PgCounts, type PoolUse } from "../orm-kind.ts";

/** What `new PrismaPg(…)` returns. */
interface AdapterFactory {
  readonly adapterName?: string;
  readonly config?: { readonly max?: number };
  readonly externalPool?: PgCounts | null;
}

/** The `url` of the datasource in schema.prisma. */
interface DeclaredUrl {
  readonly value?: string | null;
  readonly fromEnvVar?: string | null;
}

/** The settings that a client of Prisma gives to its engine. */
export interface EngineConfig {
  readonly adapter?: AdapterFactory;
  readonly inlineDatasources?: Readonly<Record<string, { readonly url?: DeclaredUrl }>>;
  readonly overrideDatasources?: Readonly<Record<string, { readonly url?: string }>>;
}

/** Returns the size and the load of Prisma's pool, if the size is known. */
export function poolUseOf(engine: EngineConfig): PoolUse | undefined {
  if (!engine.adapter) return nativePoolUse(engine);
  const { adapterName, config, externalPool } = engine.adapter;
  // Older clients, such as 6.5, keep only the adapter's methods. They get the default of `pg`.
  if (adapterName !== "@prisma/adapter-pg") return undefined;
  return { max: config?.max ?? 10, demand: demandOf(externalPool ?? {}) };
}

/** The native engine of Prisma 5 and 6 has its own pool. Its default size depends on the physical cores, which Node.js does not count. */
function nativePoolUse({
  inlineDatasources = {},
  overrideDatasources = {},
}: EngineConfig): PoolUse | undefined {
  const declared = Object.values(inlineDatasources)[0]?.url;
  const url =
    Object.values(overrideDatasources)[0]?.url ?? declared?.value ?? process.env[declared?.fromEnvVar ?? ""];
  const max = Number(/[?&]connection_limit=(\d+)/.exec(url ?? "")?.[1]);
  return max > 0 ? { max, demand: 0 } : undefined;
}
