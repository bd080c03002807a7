import type { Routes } from "../../store/queue/routes.ts";
import { noSource } from "./source-names.ts";

/** The other sources that a run takes. Where several handlers could be meant, it takes none. */
export function inheritedBy(
  own: readonly string[],
  { bound, unbound, reserved, running }: Routes,
  isSameHandler: (source: string) => boolean,
): readonly string[] {
  const isFree = (name: string): boolean =>
    !reserved.includes(name) && !running.some(({ owns }) => owns.includes(name));
  const earlier = [...bound, ...unbound].filter(
    (name) => isFree(name) && own.some((one) => readsAllOf(one, name)),
  );
  if (running.some(({ takes }) => takes === "all")) return earlier;
  const isOnlyHandler = bound.every(
    (name) => own.includes(name) || earlier.includes(name) || isSameHandler(name),
  );
  return isOnlyHandler ? [...earlier, noSource, ...unbound].filter(isFree) : earlier;
}

/** The name of a Kafka source lists its topics, so it changes when a topic is added. */
function readsAllOf(source: string, other: string): boolean {
  const [own, others] = [source, other].map((name) => /^kafka:(.+)$/.exec(name)?.[1]?.split(","));
  return own !== undefined && others !== undefined && others.every((topic) => own.includes(topic));
}
