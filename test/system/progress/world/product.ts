import type * as main from "../../../../src/index.ts";
import type * as relay from "../../../../src/relay.ts";

/** The public API of the working tree, or of a release. */
export type Product = typeof main & Pick<typeof relay, "webhookDestination">;

/** The files whose exports make a `Product`. */
export const productFiles = ["src/index.ts", "src/relay.ts"];
