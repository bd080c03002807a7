import type { Source } from "../../inbox/source.ts";

/** The source with some of its functions replaced. */
export const wrappedSource = (source: Source, otherwise: Partial<Source>): Source => ({
  name: source.name,
  temporary: source.temporary,
  byOffset: source.byOffset,
  start: (intake) => source.start(intake),
  settle: (settlements) => source.settle(settlements),
  stop: () => source.stop(),
  close: () => source.close(),
  ...(source.pause === undefined ? {} : { pause: () => source.pause!() }),
  ...(source.resume === undefined ? {} : { resume: () => source.resume!() }),
  ...(source.extend === undefined ? {} : { extend: (deliveries) => source.extend!(deliveries) }),
  ...(source.lag === undefined ? {} : { lag: () => source.lag!() }),
  ...otherwise,
});
