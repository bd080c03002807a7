import { readFileSync } from "node:fs";
import { entryPoints } from "../entry-points.ts";
import type { BuiltModule } from "./modules.ts";

/** The files of `dist/cjs`, for tools that cannot `require` an ES module. They hold no second copy of the code. */
export function commonJsFiles(modules: readonly BuiltModule[]): Map<string, string> {
  const files = new Map([
    ["cjs/package.json", '{ "type": "commonjs" }\n'],
    ["cjs/load-module.js", readFileSync(new URL("load-module.cjs", import.meta.url), "utf8")],
  ]);
  for (const name of Object.keys(entryPoints)) {
    const { path, exports } = modules.find((module) => module.path === `${name}.js`)!;
    files.set(
      `cjs/${path}`,
      `"use strict";
// Inside a bundle a module has no file name. The bundler has then followed the first require.
module.exports = module.filename === undefined ? require("../${path}") : require("./load-module.js")("${path}");
// Node reads these names when an ES module imports from CommonJS.
0 && (module.exports = { ${exports.join(", ")} });
`,
    );
  }
  return files;
}
