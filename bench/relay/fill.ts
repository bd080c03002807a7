import { admin } from "../setup.ts";
import { destination } from "./job.ts";

const chunk = 20_000;
const bundleSize = 250;

/** Requests effects with a thousand keys and a payload of 170 bytes each, as transactions would. */
export async function fillOutbox(
  url: string,
  schema: string,
  effects: number,
  bundled: boolean,
): Promise<void> {
  const size = bundled ? bundleSize : chunk;
  const statements: string[] = [];
  for (let from = 1; from <= effects; from += size) {
    const to = Math.min(effects, from + size - 1);
    statements.push(bundled ? bundle(schema, from, to) : single(schema, { from, to, tenant: "" }));
  }
  await admin(url, [
    ...statements,
    `vacuum analyze ${schema}.waiting`,
    `vacuum analyze ${schema}.effect`,
    "checkpoint",
  ]);
}

/** Requests the effects of one tenant in one transaction. */
export async function fillTenant(
  url: string,
  schema: string,
  tenant: string,
  effects: number,
): Promise<void> {
  const statements: string[] = [];
  for (let from = 1; from <= effects; from += chunk)
    statements.push(single(schema, { from, to: Math.min(effects, from + chunk - 1), tenant }));
  await admin(url, ["begin", ...statements, "commit"]);
}

const payload = `convert_to('{"account":' || i % 1000 || ',"delta":1,"pad":"${"x".repeat(140)}"}', 'utf8')`;

const bundle = (schema: string, from: number, to: number): string =>
  `select ${schema}.send_bundle('>${destination}', array_agg(''::text)::text, array_agg('orders'::text)::text,
            array_agg('effect-' || i order by i)::text, array_agg('account-' || i % 1000 order by i)::text,
            array_agg(null::text)::text, array_agg(null::text)::text, array_agg('{}'::text)::text,
            array_agg(translate(encode(${payload}, 'base64'), chr(10), '') order by i)::text, count(*)::int)
     from generate_series(${from}, ${to}) i`;

const single = (schema: string, { from, to, tenant }: { from: number; to: number; tenant: string }): string =>
  `with effect as materialized (
     select i, gen_random_uuid() as digest, 'account-' || i % 1000 as key, ${payload} as payload
       from generate_series(${from}, ${to}) i
   )
   select ${schema}.send(null, array_agg('>${destination}'::text), array_agg(digest order by i), array_agg('${tenant}'::text),
            array_agg('orders'::text), array_agg('effect-' || i order by i), array_agg(key order by i),
            array_agg(null::text), array_agg(null::text), array_agg('{}'::text), array_agg(payload order by i),
            array_agg(null::text), array_agg(substr(sha256(payload), 1, 16) order by i), array_agg(null::bigint),
            array_agg(null::bigint), false)
     from effect`;
