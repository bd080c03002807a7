import pg from "pg";
import { driverContract } from "./contract.ts";
import { pgPipelined, pgPlain, pgWrapped } from "./subject.ts";

driverContract(pgPlain);
driverContract(pgPipelined);
// The contract asks for the state of a transaction, which a wrapper can only pass on since pg 8.21.
if ("getTransactionStatus" in pg.Client.prototype) driverContract(pgWrapped);
