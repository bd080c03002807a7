// Subqueries that generate the orders and effects of a filled database. `offset 0` makes PostgreSQL compute each column once.
import type { Size } from "./sizes.ts";

/** Orders with the ids `NAME-1`, `NAME-2` and so on, at even distances in time. */
export interface Series {
  readonly name: string;
  readonly count: number;
  readonly fromHoursAgo: number;
  readonly toHoursAgo: number;
}

/** The members `customer` and `lines`. Real payloads have escapes and letters outside ASCII, so one in ten has them. */
const content = `
  '"customer":{"name":"' || case when cart % 10 = 3 then 'Zoë Müller' else 'Maria Silva' end
  || '","email":"customer' || cart || '@example.com","address":"' || cart % 500 || ' Harbour Street, Bristol","note":"'
  || case when cart % 10 = 3 then 'Ring at \\"Müller\\".\\n' else 'Ring twice. ' end
  || 'Leave the parcel at the door."},"lines":[{"sku":"' || to_hex(hashint4(n))
  || '","title":"Linen shirt, blue","quantity":1,"cents":' || 1000 + n % 9000
  || '},{"sku":"' || to_hex(hashint4(-n)) || '","title":"Wool socks, three pairs","quantity":2,"cents":1250}]'`;

/** Generates orders. Order 7 of each series has the key `cart-7`, the tenant `tenant-7` and the address `customer7@example.com`. */
export function orderRows({ keys, tenants }: Size, series: Series, now: Date): string {
  const { name, count, fromHoursAgo, toHoursAgo } = series;
  const stepHours = (fromHoursAgo - toHoursAgo) / count;
  return `(
    select *, inbox.digest_of('shop', tenant, 'web', id) as digest, convert_to('{' || content || '}', 'utf8') as effect_payload,
           convert_to('{"id":"' || id || '","type":"order.placed","tenant":"' || tenant || '","cart":"' || key || '",' || content || '}', 'utf8') as payload
      from (select n, cart, '${name}-' || n as id, 'cart-' || cart as key, 'tenant-' || cart % ${tenants} as tenant, ${content} as content,
                   timestamptz '${now.toISOString()}' - (${fromHoursAgo} - n * ${stepHours}::float8) * interval '1 hour' as at
              from (select n, n % ${keys} as cart from (select generate_series(1, ${count}) as n) numbers) carts offset 0) named
    offset 0) orders`;
}

/** Generates the effect that each order's handler has requested at a destination. `indexes` count the handler's effects from 0. */
export const effectRows = (orders: string, indexes: readonly number[]): string => `(
  select *, inbox.digest_of(queue, tenant, 'shop', id) as digest
    from (select n, key, tenant, at, effect_payload as payload, 200000000 + 2 * n + index as position,
                 (array['>warehouse', '>email'])[index + 1] as queue, replace(digest::text, '-', '') || '-' || index as id
            from ${orders}, lateral (select unnest(array[${indexes.join(", ")}]) + 0 * n as index) indexes offset 0) named
  offset 0) effects`;
