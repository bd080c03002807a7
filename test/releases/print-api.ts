// Prints the api.txt of the working tree. Keep it with each release.
import { entryPoints } from "../../scripts/entry-points.ts";
import { apiNames } from "./api-names.ts";

for (const [name, names] of apiNames(entryPoints)) console.log(`${name}: ${names.join(" ")}`);
