import { typeOf, type Event, type Job } from "../job.ts";

/** Takes events to the replicas of a service. */
export interface Inlet {
  /** Call it for one list at a time, so that the events keep their order. */
  send(events: readonly Event[]): Promise<unknown>;
}

/** A topic or a set of queues that exists for one service. */
export interface BrokerInlet extends Inlet {
  sourceOf(replica: number): Job["source"];
  remove(): Promise<void>;
}

export const bodyOf = (event: Event): string =>
  JSON.stringify({ ...event, id: String(event.n), type: typeOf(event) });

/** Spreads the keys evenly over the parts. Each key ends with a number. */
export const partOf = ({ key }: Event, parts: number): number => Number(/\d+$/.exec(key)![0]) % parts;
