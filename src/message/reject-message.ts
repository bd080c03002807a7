import type { RejectedMessage, RejectionCode } from "./message.ts";
import type { Origin } from "./origin.ts";

/** What is known about a delivery that cannot become a message. */
export interface Rejection {
  readonly code: RejectionCode;
  /** Says what is wrong. Values from outside must be shown with `showValue`. */
  readonly text: string;
  readonly isOfKeyFrom?: true | undefined;
  readonly identity?: RejectedMessage["identity"] | undefined;
  readonly key?: string | undefined;
  readonly type?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly bytes: Uint8Array | null;
  readonly origin?: Origin | undefined;
}

const noHeaders: Readonly<Record<string, string>> = Object.freeze({});

/** Creates a rejected message. */
export const rejectMessage = (rejection: Rejection): RejectedMessage => ({
  rejected: {
    code: rejection.code,
    text: rejection.text,
    ...(rejection.isOfKeyFrom && { isOfKeyFrom: true }),
  },
  identity: rejection.identity ?? {},
  key: rejection.key,
  type: rejection.type,
  headers: rejection.headers ?? noHeaders,
  bytes: rejection.bytes,
  origin: rejection.origin,
});
