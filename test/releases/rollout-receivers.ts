// The other side of effects-rollout.slow.test.ts: a real HTTP server for each producer, and what must hold for their calls.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type * as effectIds from "../../src/outbox/effect-id.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { importReleased } from "./build-release.ts";

export type Release = "0.12.0" | "last" | "today";

/** A status, and the seconds for `Retry-After`. */
export type Reply = readonly [status: number, retryAfter?: number];

/** An effect that a producer has requested. Its body has its `serial`, which rises in the order of the requests. */
export interface Requested {
  readonly serial: number;
  readonly producer: string;
  readonly destination: string;
  readonly tenant: string;
  readonly key: string;
  id: string;
  readonly calls: Call[];
  /** What a receiver replies to it. Default 200. */
  reply?: (() => Reply | Promise<Reply>) | undefined;
  /** Whether no call may begin for now, as during its delay. */
  isBarred?: boolean;
  isCancelled?: boolean;
}

export interface Call {
  readonly receiver: string;
  readonly release: Release;
  readonly idempotencyKey: string;
  /** Missing while the call is in flight. */
  status?: number;
}

const { effectDigest } = (await importReleased("ff572b0c", ["src/outbox/effect-id.ts"])) as typeof effectIds;

export const hasArrived = ({ calls }: Requested): boolean => calls.some(({ status }) => status === 200);

export const isOver = (effect: Requested): boolean => effect.isCancelled === true || hasArrived(effect);

export const show = ({ producer, destination, tenant, key, id, calls }: Requested): string =>
  `${producer} to ${destination}, tenant "${tenant}", key ${key}, id ${id}: ${JSON.stringify(calls)}`;

export class Receivers {
  /** By `serial`. */
  readonly effects: Requested[] = [];
  readonly #faults: string[] = [];

  /** Starts a producer's receiver, and resolves with its URL. */
  async listen(t: Scope, receiver: string): Promise<string> {
    const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const effect = this.effects[((await json(request)) as { serial: number }).serial]!;
      const release = request.headers["release"] as Release;
      const call: Call = { receiver, release, idempotencyKey: String(request.headers["idempotency-key"]) };
      for (const fault of this.#faultsOf(effect, call)) this.#faults.push(`${fault}: ${show(effect)}`);
      effect.calls.push(call);
      const [status, retryAfter] = (await effect.reply?.()) ?? [200];
      call.status = status;
      response.writeHead(status, retryAfter === undefined ? {} : { "retry-after": `${retryAfter}` }).end();
    };
    const server = createServer((request, response) => void respond(request, response));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestEnd(t, () => server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  }

  assertNoFault(): void {
    assert.deepEqual(this.#faults, []);
  }

  /** Asserts that all calls of an effect had the key that 0.12.0 gives it. Only one effect without a tenant has an id as its key. */
  assertIdempotencyKeys(): void {
    const byId = Map.groupBy(this.effects, ({ destination, tenant, id }) => `${destination} ${tenant} ${id}`);
    for (const namesakes of byId.values()) {
      const plain = `"${namesakes[0]!.id}"`;
      // An effect that was cancelled in a relay's hand has reserved its id without a call.
      const first =
        namesakes.find(({ calls }) => calls[0]?.idempotencyKey === plain) ??
        namesakes.find(({ isCancelled, calls }) => isCancelled && calls.length === 0) ??
        namesakes[0];
      for (const effect of namesakes) {
        const key =
          effect.tenant === "" && effect === first
            ? plain
            : `"sha256-${effectDigest(effect.destination, effect)}"`;
        for (const call of effect.calls) assert.equal(call.idempotencyKey, key, show(effect));
      }
    }
  }

  *#faultsOf(effect: Requested, { release, receiver }: Call): Generator<string> {
    if (effect.isCancelled) yield "a call after its cancel";
    if (effect.isBarred) yield `a call of ${release} before its time`;
    if (effect.calls.some(({ status = 200 }) => status === 200)) yield "a double";
    // A relay of 0.12.0 sends the effects of all producers.
    if (release !== "0.12.0" && receiver !== effect.producer) yield "the wrong receiver";
    const line = (["producer", "destination", "tenant", "key"] as const).map(
      (name) => (one: Requested) => one[name] === effect[name],
    );
    const passed = this.effects
      .slice(0, effect.serial)
      .find((one) => line.every((isSame) => isSame(one)) && !isOver(one));
    if (passed !== undefined) yield `a call of ${release} before ${passed.id}`;
  }
}
