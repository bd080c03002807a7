// A consumer's module must use the same copy of the package as the command. Both are bundled here, so modules take it from a global.
import * as edi from "../../src/edi.ts";
import * as root from "../../src/index.ts";

Object.assign(globalThis, { inboxLibrary: { ...root, ...edi } });
