/** A project that a team has before it adds the inbox. */
export interface Project {
  readonly files: Readonly<Record<string, string | object>>;
  /** Whether `tsc` builds it into `dist`. */
  readonly isBuilt: boolean;
  /** Whether esbuild puts `src/main.ts` and its packages into a minified `dist/main.js`. */
  readonly isMinified?: boolean;
  /** What Node.js is given to start the service. */
  readonly start: readonly string[];
  /** The consumer's module, in each form that a command must load. */
  readonly modules: readonly string[];
}

const tsx = "../node_modules/tsx/dist/cli.mjs";
const strict = { strict: true, skipLibCheck: true, types: ["node"], rootDir: "src", outDir: "dist" };

/** The route names its format: then a second copy of the package would read its messages. `credit` comes from `head`. */
const consumer = (head: string): string => `import pg from "pg";
import { defineConsumer } from "transactional-inbox";
import { httpDestination } from "transactional-inbox/relay";
import { prometheus } from "transactional-inbox/prometheus";
${head}
console.error("the module runs");
export const metrics = () => prometheus();
export const email = () => httpDestination({ url: "http://127.0.0.1:1" });
export default defineConsumer({
  name: "billing",
  pool: (url: string) => new pg.Pool({ connectionString: url }),
  routes: { payments: { format: "cloudevents", handler: credit } },
});
`;

const service = (from: string): string => `import { ndjson } from "transactional-inbox";
import billing from "${from}";
async function main() {
  const run = await billing.route("payments").run((route) => ndjson({ ...route, from: process.argv[2]! }));
  await run.finished;
  await billing.close();
}
void main();
`;

/** `cents` must be 5. */
const credit = (
  head: string,
  cents: string,
): string => `import { Message, quarantine, sql } from "transactional-inbox";
${head}
export const credit = (message: Message) =>
  message.type === "paid" ? sql\`insert into booking values (\${message.id}, \${${cents}})\` : quarantine("No payment.");
`;

/** The projects by name. Their service and their commands book 5 cents for each message. */
export const projects: Readonly<Record<string, Project>> = {
  "npm-init-with-tsx": {
    files: {
      "package.json": { type: "commonjs" },
      "src/rates.json": { cents: 5 },
      "src/credit.ts": credit('import rates from "./rates.json";', "rates.cents"),
      "src/billing.ts": consumer('import { credit } from "./credit";'),
      "src/main.ts": service("./billing"),
    },
    isBuilt: false,
    start: [tsx, "src/main.ts"],
    modules: ["src/billing.ts"],
  },
  "aliases-with-tsx": {
    files: {
      "package.json": {},
      "tsconfig.json": {
        compilerOptions: { module: "esnext", moduleResolution: "bundler", paths: { "@/*": ["./src/*"] } },
      },
      "src/rates/index.ts": "export enum Rate { Usual = 5 }",
      "src/credit.ts": credit('import { Rate } from "@/rates";', "Rate.Usual"),
      "src/billing.ts": consumer('import { credit } from "@/credit";'),
      "src/main.ts": service("@/billing"),
    },
    isBuilt: false,
    start: [tsx, "src/main.ts"],
    modules: ["src/billing.ts"],
  },
  "es-modules-with-tsc": {
    files: {
      "package.json": { type: "module" },
      "tsconfig.json": {
        compilerOptions: { ...strict, module: "nodenext", target: "es2023", declaration: true },
      },
      "src/rates.ts": `const more = (method: () => number, _: ClassMethodDecoratorContext) => () => method() + 1;
export class Rates { @more usual() { return 4; } }`,
      "src/credit.ts": credit('import { Rates } from "./rates.js";', "new Rates().usual()"),
      "src/billing.ts": consumer('import { credit } from "./credit.js";'),
      "src/main.ts": service("./billing.js"),
    },
    isBuilt: true,
    start: ["dist/main.js"],
    modules: ["src/billing.ts", "dist/billing.js"],
  },
  "minified-with-postgres-js": {
    files: {
      "package.json": { type: "module" },
      // The handler recovers only if the inbox recognizes the errors and the identifiers of postgres.js.
      "src/billing.ts": `import postgres from "postgres";
import { defineConsumer } from "transactional-inbox";
console.error("the module runs");
if (postgres.PostgresError.name === "PostgresError") throw new Error("The bundle keeps its names.");
async function credit({ id }, { db }) {
  await db\`savepoint \${db("attempt")}\`;
  await db\`select 1 / 0\`.catch(() => db\`rollback to savepoint attempt\`);
  await db\`insert into \${db("booking")} values (\${id}, 5)\`;
}
export default defineConsumer({
  name: "billing",
  pool: (url: string) => postgres(url),
  orm: (client) => client,
  routes: { payments: { format: "cloudevents", handler: credit } },
});`,
      "src/main.ts": service("./billing"),
    },
    isBuilt: false,
    isMinified: true,
    start: ["dist/main.js"],
    modules: [],
  },
  "nestjs-with-typeorm": {
    files: {
      "package.json": {},
      "tsconfig.json": {
        compilerOptions: {
          ...strict,
          module: "nodenext",
          target: "es2023",
          declaration: true,
          experimentalDecorators: true,
          emitDecoratorMetadata: true,
        },
      },
      // TypeORM and the constructor's parameter both need the metadata of decorators.
      "src/account.entity.ts": `import { Column, Entity, PrimaryColumn } from "typeorm";
@Entity() export class Account { @PrimaryColumn() id!: string; @Column() balance!: number; }`,
      "src/payments.service.ts": `import { Injectable, Module } from "@nestjs/common";
import { Account } from "./account.entity";
@Injectable() export class Rates { usual = 5; }
@Injectable() export class Payments {
  constructor(private readonly rates: Rates) {}
  cents() { return Object.assign(new Account(), { balance: this.rates.usual }).balance; }
}
@Module({ providers: [Rates, Payments] }) export class PaymentsModule {}`,
      "src/billing.ts": consumer(`import { NestFactory } from "@nestjs/core";
import { Message, sql } from "transactional-inbox";
import { Payments, PaymentsModule } from "./payments.service";
const app = NestFactory.createApplicationContext(PaymentsModule, { logger: false });
const credit = async ({ id }: Message) => sql\`insert into booking values (\${id}, \${(await app).get(Payments).cents()})\`;`),
      "src/main.ts": service("./billing"),
    },
    isBuilt: true,
    start: ["dist/main.js"],
    modules: ["src/billing.ts", "dist/billing.js"],
  },
};
