import { notesOf } from "../../message/create-message.ts";
import { showValue } from "../../util/show-value.ts";
import type { Log } from "../../observe/log.ts";
import { handledTypes, plainType } from "../handlers/handled-types.ts";
import { ignoresType } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** For each handled type of a route. A producer that sends endless spellings must not fill the log or the memory. */
const mostSpellings = 5;

/** The spellings that each log has warned of, by route and handled type. */
const warned = new WeakMap<Log, Map<string, readonly string[]>>();

/** Warns once if the type of an ignored message differs from a handled type only by case, quotes or a wrapper. */
export function warnOfSpelling({ settings, name }: LaneContext, item: Item): void {
  const { route } = settings;
  const { type = "" } = item.message;
  const handler = route.handler;
  const types = ignoresType(handler, type) ? handledTypes(handler) : notesOf(item.message)?.notAmong;
  const handled = types?.get(plainType(type));
  if (handled === undefined || handled === type) return;
  const log = route.log;
  const ofLog = warned.get(log) ?? new Map<string, readonly string[]>();
  const key = `${route.name}\0${handled}`;
  const spellings = ofLog.get(key) ?? [];
  if (spellings.length >= mostSpellings || spellings.includes(type)) return;
  warned.set(log, ofLog.set(key, [...spellings, type]));
  log.warn(
    `Consumer ${showValue(name.consumer)} ignores the type ${showValue(type, 256)}, but has a handler for ${showValue(handled, 256)}. ` +
      `If both mean the same, add the first spelling to byType. [route ${route.name}]`,
  );
}
