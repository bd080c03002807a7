// The public names behind `formats.…`, with those that have moved.
import * as edi from "../edi.ts";

export * from "../message/formats/public.ts";
export { byName, debeziumChange, debeziumOutbox, toFormat } from "./named-formats.ts";
export type {
  DebeziumOutboxOptions,
  FormatChoice,
  FormatName,
  FormatOptions,
  HeartbeatOption as DebeziumChangeOptions,
} from "./named-formats.ts";

/** @deprecated Import it from `transactional-inbox/edi`. */
export const as4: typeof edi.as4 = edi.as4;
/** @deprecated Import it from `transactional-inbox/edi`. */
export const edifact: typeof edi.edifact = edi.edifact;
/** @deprecated Import it from `transactional-inbox/edi`. */
export const edifactDecoder: typeof edi.edifactDecoder = edi.edifactDecoder;
/** @deprecated Import it from `transactional-inbox/edi`. */
export const x12: typeof edi.x12 = edi.x12;
/** @deprecated Import it from `transactional-inbox/edi`. */
export type As4Options = edi.As4Options;
/** @deprecated Import it from `transactional-inbox/edi`. */
export type EdifactOptions = edi.EdifactOptions;
/** @deprecated Import it from `transactional-inbox/edi`. */
export type ReferencePeriod = edi.ReferencePeriod;
/** @deprecated Import it from `transactional-inbox/edi`. */
export type EdiParty = edi.EdiParty;
/** @deprecated Import it from `transactional-inbox/edi`. */
export type X12Options = edi.X12Options;
