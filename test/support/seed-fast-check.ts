// The runner adds this module to every file that imports fast-check.
import * as fc from "fast-check";
import { testSeed } from "./seed.ts";

fc.configureGlobal({ seed: testSeed });
