import type { LaneContext } from "../lane-context.ts";
import type { KeyTurn } from "./key-turn.ts";
import { KeyWait } from "./key-wait.ts";

/** The keys that one attempt holds within this process, and its wait for a key that another process has. */
export class AttemptKeys {
  readonly turn: KeyTurn;
  readonly #context: LaneContext;
  #wait: KeyWait | undefined;
  #isPassedOn = false;

  /** `wait`: that of an earlier attempt, which has found the key held. */
  constructor(context: LaneContext, turn: KeyTurn, wait: KeyWait | undefined) {
    this.turn = turn;
    this.#context = context;
    this.#wait = wait;
  }

  /** Made at the first use, because most attempts find their key free. */
  get wait(): KeyWait {
    return (this.#wait ??= new KeyWait(this.#context, this.turn));
  }

  /** Whether another process had the key at the last attempt. */
  get hasMissed(): boolean {
    return this.#wait?.hasMissed === true;
  }

  /** Lets the keys outlast the attempt. The caller must end the turn, or give it to something that does. */
  passOn(): KeyTurn {
    this.#isPassedOn = true;
    return this.turn;
  }

  /** Frees the keys, unless they were passed on. */
  end(): void {
    if (!this.#isPassedOn) this.turn.end();
  }
}
