/** The same as in package.json, which a bundled application does not have. */
export const version: string = "0.5.0";
