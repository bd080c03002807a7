/** Counts the connections of a pool that the inbox has, or has asked for, without running a handler on them. */
export class BriefUses {
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Counts one more until the returned function is called. It may be called twice. */
  add(): () => void {
    let isCounted = true;
    this.#count++;
    return () => {
      if (isCounted) this.#count--;
      isCounted = false;
    };
  }
}
