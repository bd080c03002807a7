import { plainKey } from "../joined-mark.ts";

/**
 * Returns the traps of a proxy that stands in for a pool, with `members` in place of the pool's own. The pool itself stays as it is,
 * because the inbox and other clients use it too.
 */
export const standingIn = <Pool extends object>(members: object): ProxyHandler<Pool> => ({
  get(pool, name): unknown {
    if (name === plainKey) return pool;
    return Reflect.get(Object.hasOwn(members, name) ? members : pool, name);
  },
});
