/** A priority queue, by `place`. Most entries arrive in order, and those take constant time. */
export class OldestFirst<Entry extends { readonly place: number }> {
  /** Those that came in order, from `#at` on. */
  #inOrder: (Entry | undefined)[] = [];
  #at = 0;
  #latest = -Infinity;
  /** A binary heap of the others. */
  readonly #heap: Entry[] = [];

  get first(): Entry | undefined {
    const next = this.#inOrder[this.#at];
    if (this.#heap.length === 0) return next;
    const other = this.#heap[0]!;
    return next !== undefined && next.place <= other.place ? next : other;
  }

  add(entry: Entry): void {
    if (entry.place >= this.#latest) {
      this.#latest = entry.place;
      this.#inOrder.push(entry);
      return;
    }
    this.#rise(entry, this.#heap.length);
  }

  /** Called after the `place` of an entry was lowered. Takes linear time. */
  promote(entry: Entry): void {
    const at = this.#heap.indexOf(entry);
    if (at < 0) this.#inOrder.splice(this.#inOrder.indexOf(entry), 1);
    this.#rise(entry, at < 0 ? this.#heap.length : at);
  }

  #rise(entry: Entry, from: number): void {
    const heap = this.#heap;
    let at = from;
    for (; at > 0 && heap[(at - 1) >> 1]!.place > entry.place; at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = entry;
  }

  /** Takes `first`. There must be one. */
  take(): Entry {
    const first = this.first!;
    if (first !== this.#inOrder[this.#at]) this.#dropTop();
    else {
      this.#inOrder[this.#at++] = undefined;
      if (this.#at >= 256 && 2 * this.#at >= this.#inOrder.length) {
        this.#inOrder = this.#inOrder.slice(this.#at);
        this.#at = 0;
      }
    }
    return first;
  }

  /** In no order. */
  all(): readonly Entry[] {
    return [...(this.#inOrder.slice(this.#at) as Entry[]), ...this.#heap];
  }

  #dropTop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.place < heap[child]!.place) child++;
      if (last.place <= heap[child]!.place) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }
}
