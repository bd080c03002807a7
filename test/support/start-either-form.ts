import { startDeclared, type OneHandler } from "./start-declared.ts";

export type Calls = "declared" | "lower-level";
export const callsInTurn = (_turn: number, _usual?: Calls): Calls => "declared";
export const startEitherForm = (_calls: Calls, consumer: OneHandler) => startDeclared(consumer);
