import type { BeginSignal, BeginStage } from "../../inbox/calls/begin-limit.ts";

/** Fires when a webhook may no longer begin. Every request has one, and a real `AbortSignal` is slow to create. */
export class OverdueSignal implements BeginSignal {
  aborted = false;
  stage: BeginStage | undefined;
  onStage: ((stage: BeginStage) => void) | undefined;
  readonly #listeners = new Set<() => void>();

  reached(stage: BeginStage): void {
    this.stage = stage;
    this.onStage?.(stage);
  }

  addEventListener(_type: "abort", listener: () => void): void {
    this.#listeners.add(listener);
  }

  removeEventListener(_type: "abort", listener: () => void): void {
    this.#listeners.delete(listener);
  }

  abort(): void {
    if (this.aborted) return;
    this.aborted = true;
    for (const listener of this.#listeners) listener();
  }
}
