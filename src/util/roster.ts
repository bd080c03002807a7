/**
 * The members that are under way, oldest first. Use it in place of a lasting `Set` that each message joins and leaves.
 *
 * V8 replaces the table of such a set again and again. The old tables stay in its old generation, and still point to their members. So each
 * message, with all that it refers to, would outlive its end until the next full garbage collection. Here, only an empty entry does.
 */
export class Roster<Member extends object> implements Iterable<Member> {
  readonly #entries = new Set<{ member: Member | undefined }>();

  get size(): number {
    return this.#entries.size;
  }

  /** Keeps a member until the returned function is called. That returns false if it was called before. */
  add(member: Member): () => boolean {
    const entry: { member: Member | undefined } = { member };
    this.#entries.add(entry);
    return () => {
      entry.member = undefined;
      return this.#entries.delete(entry);
    };
  }

  *[Symbol.iterator](): Generator<Member, void> {
    for (const { member } of this.#entries) yield member!;
  }
}
