/** A value for each object, as in a `WeakMap`. */
export interface PrivateSlot<Value> {
  get(owner: object): Value | undefined;
  /** The object must not be frozen. */
  set(owner: object, value: Value): void;
}

/** A subclass of this class adds its private fields to the given object. */
class Extending {
  constructor(owner: object) {
    return owner;
  }
}

/**
 * Keeps values in a private field of their objects. Use it in place of a `WeakMap` for a short-lived object whose value refers back to it.
 * V8's young collections cannot free such an entry of a `WeakMap`, so all that its value reaches would move to the old heap.
 */
export function privateSlot<Value>(): PrivateSlot<Value> {
  return class Slot extends Extending {
    #value: Value | undefined;

    static get(owner: object): Value | undefined {
      return #value in owner ? owner.#value : undefined;
    }

    static set(owner: object, value: Value): void {
      (#value in owner ? owner : new Slot(owner)).#value = value;
    }
  };
}
