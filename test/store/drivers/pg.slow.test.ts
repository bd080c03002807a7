import { driverContract } from "./contract.ts";
import { pgPipelined, pgPlain, pgWrapped } from "./subject.ts";

driverContract(pgPlain);
driverContract(pgPipelined);
driverContract(pgWrapped);
