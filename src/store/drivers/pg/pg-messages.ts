const slabBytes = 16 * 1024;

/**
 * Writes the client's messages of PostgreSQL's protocol one behind another. pg makes a buffer for each message, and a statement has up to
 * five of them.
 */
export class MessageWriter {
  #slab = Buffer.allocUnsafe(slabBytes);
  /** Where the bytes that are not taken yet begin and end. */
  #start = 0;
  #end = 0;

  query(text: string): void {
    const at = this.#open("Q", text.length);
    this.#name(text);
    this.#close(at);
  }

  parse(name: string, text: string): void {
    const at = this.#open("P", name.length + text.length);
    this.#name(name);
    this.#name(text);
    // The server infers the types of all parameters.
    this.#int16(0);
    this.#close(at);
  }

  /** Closes a prepared statement. */
  close(name: string): void {
    const at = this.#open("C", name.length);
    this.#slab[this.#end++] = 0x53;
    this.#name(name);
    this.#close(at);
  }

  /** Bind, Describe and Execute, with the unnamed portal. As in pg, bytes are sent in the binary format, and rows come as text. */
  run(name: string, values: readonly WireValue[], describes: boolean): void {
    let length = name.length;
    for (const value of values) length += 2 + (value?.length ?? 0);
    const bind = this.#open("B", length);
    this.#name("");
    this.#name(name);
    this.#int16(values.length);
    for (const value of values) this.#int16(value instanceof Uint8Array ? 1 : 0);
    this.#int16(values.length);
    for (const value of values) {
      const at = this.#end;
      this.#end += 4;
      if (typeof value === "string") this.#text(value);
      else if (value !== null) this.#end += value.copy(this.#slab, this.#end);
      this.#slab.writeInt32BE(value === null ? -1 : this.#end - at - 4, at);
    }
    this.#int16(0);
    this.#close(bind);
    if (describes) {
      const describe = this.#open("D", 0);
      this.#name("P");
      this.#close(describe);
    }
    const execute = this.#open("E", 0);
    this.#name("");
    this.#end = this.#slab.writeInt32BE(0, this.#end);
    this.#close(execute);
  }

  sync(): void {
    this.#close(this.#open("S", 0));
  }

  /** Returns the messages since the last call. Their bytes are never written to again. */
  take(): Buffer {
    const taken = this.#slab.subarray(this.#start, this.#end);
    this.#start = this.#end;
    // An idle connection must not keep the memory of a large statement.
    if (this.#slab.length > slabBytes) this.#move(slabBytes);
    return taken;
  }

  /** Begins a message with so many characters at most, and returns where its length belongs. */
  #open(type: string, characters: number): number {
    const needed = 3 * characters + 16;
    if (this.#end + needed > this.#slab.length)
      this.#move(Math.max(slabBytes, 2 * (this.#end - this.#start) + needed));
    this.#slab[this.#end] = type.charCodeAt(0);
    this.#end += 5;
    return this.#end - 4;
  }

  #close(at: number): void {
    this.#slab.writeInt32BE(this.#end - at, at);
  }

  #move(bytes: number): void {
    const slab = Buffer.allocUnsafe(bytes);
    this.#end = this.#slab.copy(slab, 0, this.#start, this.#end);
    this.#start = 0;
    this.#slab = slab;
  }

  #int16(value: number): void {
    this.#slab[this.#end++] = value >> 8;
    this.#slab[this.#end++] = value & 0xff;
  }

  #name(text: string): void {
    this.#text(text);
    this.#slab[this.#end++] = 0;
  }

  #text(text: string): void {
    const slab = this.#slab;
    const at = this.#end;
    // For short ASCII, a loop is faster than the call into Node.js.
    let i = 0;
    if (text.length <= 12)
      for (; i < text.length && text.charCodeAt(i) < 0x80; i++) slab[at + i] = text.charCodeAt(i);
    this.#end += i === text.length ? i : slab.write(text, at);
  }
}

/** A parameter as pg has converted it. */
export type WireValue = string | Buffer | null;
