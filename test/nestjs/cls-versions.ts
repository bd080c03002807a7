import { createRequire } from "node:module";
import { join } from "node:path";
import * as transactional from "@nestjs-cls/transactional";
import * as cls from "nestjs-cls";
import { DataSource, type EntityManager } from "typeorm";
import { installPackages } from "../support/install-packages.ts";

export type TypeOrmAdapter = transactional.TransactionalAdapter<DataSource, EntityManager, object>;

type Packages = Pick<typeof cls, "ClsModule" | "ClsService"> &
  Pick<typeof transactional, "ClsPluginTransactional" | "Transactional" | "TransactionHost"> & {
    readonly adapter: TypeOrmAdapter;
  };

/** The published adapter for TypeORM accepts only nestjs-cls 6. */
const ownAdapter: TypeOrmAdapter = {
  connectionToken: DataSource,
  optionsFactory: (source) => ({
    wrapWithTransaction: (_options, work, setManager) =>
      source.transaction((manager) => (setManager(manager), work())),
    getFallbackInstance: () => source.manager,
  }),
};

async function version6(): Promise<Packages> {
  const adapterName = "@nestjs-cls/transactional-adapter-typeorm";
  const packages = { "nestjs-cls": "6.3.1", "@nestjs-cls/transactional": "3.3.0", [adapterName]: "1.4.1" };
  // Without peers of their own, they use the NestJS of the tests.
  const directory = await installPackages("nestjs-cls-6", packages, ["--legacy-peer-deps"]);
  const load = createRequire(join(directory, "package.json"));
  const { TransactionalAdapterTypeOrm } = load(adapterName) as {
    TransactionalAdapterTypeOrm: new (options: object) => TypeOrmAdapter;
  };
  return {
    ...(load("nestjs-cls") as typeof cls),
    ...(load("@nestjs-cls/transactional") as typeof transactional),
    adapter: new TransactionalAdapterTypeOrm({ dataSourceToken: DataSource }),
  };
}

/** Loads each major version of nestjs-cls, with its plugin for transactions and an adapter for TypeORM. */
export const clsVersions: Readonly<Record<string, () => Promise<Packages>>> = {
  "nestjs-cls 7": () => Promise.resolve({ ...cls, ...transactional, adapter: ownAdapter }),
  "nestjs-cls 6": version6,
};
