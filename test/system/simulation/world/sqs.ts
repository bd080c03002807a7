import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { groupOf, now } from "../protocol.ts";
import type { Broker } from "./broker.ts";
import { FifoQueue } from "./fifo-queue.ts";

interface Entry {
  readonly Id: string;
  readonly ReceiptHandle: string;
  readonly VisibilityTimeout: number;
}

/** The fields of all requests that the source makes. */
interface Input {
  readonly QueueUrl: string;
  readonly MaxNumberOfMessages: number;
  readonly VisibilityTimeout: number;
  readonly WaitTimeSeconds: number;
  readonly Entries: readonly Entry[];
}

/** Starts a server in this process that answers the requests of the source. Each queue is a FIFO queue. */
export async function sqsBroker(): Promise<Broker> {
  const queues = new Map<string, FifoQueue>();
  const server = createServer((request, response) => {
    const action = String(request.headers["x-amz-target"]).replace("AmazonSQS.", "");
    json(request)
      .then(async (body) => {
        const input = body as Input;
        const queue = queues.get(/([^/]+)\.fifo$/.exec(input.QueueUrl)![1]!)!;
        const output = JSON.stringify(await answer(queue, action, { input, response }));
        response.writeHead(200, { "content-type": "application/x-amz-json-1.0" }).end(output);
      })
      // A process can die in the middle of its request.
      .catch(() => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    create: (name) => Promise.resolve(void queues.set(name, new FifoQueue())),
    publish: (name, text, key) => Promise.resolve(queues.get(name)!.send(text, groupOf(key))),
    remove: (name) => Promise.resolve(queues.delete(name)),
    check: () => Promise.resolve(),
    close: () => Promise.resolve(server.close().closeAllConnections()),
  };
}

async function answer(
  queue: FifoQueue,
  action: string,
  { input, response }: { readonly input: Input; readonly response: ServerResponse },
): Promise<object> {
  switch (action) {
    case "GetQueueAttributes":
      // What a killed process had in flight comes again after three seconds.
      return { Attributes: { VisibilityTimeout: "3", ApproximateNumberOfMessages: String(queue.visible) } };
    case "ReceiveMessage":
      for (
        const until = now() + 1_000 * input.WaitTimeSeconds;
        now() < until && !response.closed;
        await sleep(30)
      ) {
        const Messages = queue.receive(input.MaxNumberOfMessages, input.VisibilityTimeout);
        if (Messages.length > 0) return { Messages };
      }
      return {};
    case "DeleteMessageBatch":
      return resultsOf(input.Entries, ({ ReceiptHandle }) => queue.delete(ReceiptHandle));
    case "ChangeMessageVisibilityBatch":
      return resultsOf(input.Entries, (one) =>
        queue.changeVisibility(one.ReceiptHandle, one.VisibilityTimeout),
      );
    default:
      throw new Error(`The simulation has no ${action}.`);
  }
}

function resultsOf(entries: readonly Entry[], carryOut: (entry: Entry) => boolean): object {
  const failed = entries.filter((entry) => !carryOut(entry));
  return {
    Successful: entries.filter((entry) => !failed.includes(entry)).map(({ Id }) => ({ Id })),
    Failed: failed.map(({ Id }) => ({ Id, SenderFault: true, Code: "MessageNotInflight" })),
  };
}
