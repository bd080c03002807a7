import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import test from "node:test";
import type { ISocketFactoryArgs } from "kafkajs";
import { createKafkajsSockets } from "../../../src/brokers/kafka/kafkajs-sockets.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";

/** A server that keeps what it gets, and how to connect to it. */
async function listener(t: Scope): Promise<{
  readonly to: ISocketFactoryArgs;
  until(text: string): Promise<void>;
  got(): string;
  answer(): void;
}> {
  let got = "";
  const peers: net.Socket[] = [];
  const looks = new Set<() => void>();
  const server = net.createServer((socket) => {
    peers.push(socket);
    socket.on("error", () => undefined);
    socket.on("data", (chunk) => {
      got += chunk.toString("latin1");
      for (const look of looks) look();
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close());
  const { port } = server.address() as net.AddressInfo;
  return {
    to: { host: "127.0.0.1", port, ssl: undefined as never, onConnect: () => undefined },
    got: () => got,
    answer: () => peers.at(-1)!.write("answer"),
    until: (text) =>
      new Promise((resolve) => {
        const look = (): void => {
          if (!got.endsWith(text)) return;
          looks.delete(look);
          resolve();
        };
        looks.add(look);
        look();
      }),
  };
}

/** As on the wire: the size, which request it is, and something to know it by. */
function request(key: number, name: string): Buffer {
  const body = Buffer.from(name);
  const head = Buffer.alloc(6);
  head.writeInt32BE(2 + body.length);
  head.writeInt16BE(key, 4);
  return Buffer.concat([head, body]);
}

const joinGroup = 11;
const offsetCommit = 8;

test("a request to join waits until partitions are handed back, and a commit passes by it", async (t) => {
  const server = await listener(t);
  let handedBack = (): void => undefined;
  const back = new Promise<void>((resolve) => (handedBack = resolve));
  let asked = 0;
  const sockets = createKafkajsSockets(() => {
    asked++;
    return back;
  });
  onTestEnd(t, () => sockets.close());
  const socket = sockets.factory(server.to);
  socket.on("error", () => undefined);
  await once(socket, "connect");
  socket.write(request(12, "beat"));
  socket.write(request(joinGroup, "join"));
  socket.write(request(offsetCommit, "commit"));
  await server.until("commit");
  assert.ok(!server.got().includes("join"), server.got());
  assert.equal(asked, 1);
  handedBack();
  await server.until("join");
});

test("a close ends the sockets that the client forgot, writes nothing to them any more, and lets none be made", async (t) => {
  const server = await listener(t);
  let handedBack = (): void => undefined;
  const back = new Promise<void>((resolve) => (handedBack = resolve));
  const sockets = createKafkajsSockets(() => back);
  const socket = sockets.factory(server.to);
  await once(socket, "connect");
  socket.write(request(joinGroup, "join"));
  const told = once(socket, "end");
  const ended = once(socket, "close");
  sockets.close();
  await Promise.all([told, ended]);
  handedBack();
  await back;
  assert.throws(() => sockets.factory(server.to), /closed/);
  assert.equal(server.got(), "");
});

test("a socket of the user's own making is used", async (t) => {
  const server = await listener(t);
  const made: net.Socket[] = [];
  const sockets = createKafkajsSockets(
    () => Promise.resolve(),
    ({ host, port, onConnect }) => {
      made.push(net.connect({ host, port }, onConnect));
      return made[0]!;
    },
  );
  onTestEnd(t, () => sockets.close());
  const socket = sockets.factory(server.to);
  socket.on("error", () => undefined);
  assert.equal(socket, made[0]);
  socket.write(request(joinGroup, "join"));
  await server.until("join");
});

test("after a timeout, a broker's connections end, except one that waits to join, and new ones are refused until it answers", async (t) => {
  const [server, other] = [await listener(t), await listener(t)];
  const sockets = createKafkajsSockets(() => Promise.resolve());
  onTestEnd(t, () => sockets.close());
  const connect = (to: ISocketFactoryArgs) => sockets.factory(to).on("error", () => undefined);
  const all = [connect(server.to), connect(server.to), connect(other.to)];
  all[1]!.write(request(joinGroup, "join"));
  await server.until("join");
  sockets.timedOut({ payload: { broker: `127.0.0.1:${server.to.port}`, apiKey: offsetCommit } } as never);
  assert.deepEqual(
    all.map(({ destroyed }) => destroyed),
    [true, false, false],
  );
  assert.throws(() => connect(server.to), /does not answer/);
  await server.until("\0\0");
  server.answer();
  await until(() =>
    Promise.resolve(server.to)
      .then(connect)
      .then(Boolean, () => false),
  );
});

for (const [what, { isLeftEarly = false, hasNext = true, ends }] of Object.entries({
  "does not hear the end of a socket that it has left for a newer one": { ends: 0 },
  "hears the end of a socket that it has left, if there is no newer one": { hasNext: false, ends: 1 },
  "hears the end of a socket that it left while it connected": { isLeftEarly: true, ends: 1 },
}))
  test(`kafkajs ${what}, and still gets its last answer`, async (t) => {
    const server = net.createServer({ allowHalfOpen: true }, (peer) => {
      peer.on("error", () => undefined).on("end", () => peer.end("late"));
      peer.resume();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestEnd(t, () => void server.close());
    const { port } = server.address() as net.AddressInfo;
    const to = { host: "127.0.0.1", port, ssl: undefined as never, onConnect: () => undefined };
    const heard = { data: "", ends: 0, endsOfUser: 0 };
    const sockets = createKafkajsSockets(undefined, ({ host, onConnect }) =>
      net.connect(port, host, onConnect).on("end", () => heard.endsOfUser++),
    );
    onTestEnd(t, () => sockets.close());
    const socket = sockets.factory(to);
    socket.on("data", (data) => (heard.data += String(data))).on("end", () => heard.ends++);
    if (isLeftEarly) socket.end();
    await once(socket, "connect");
    if (!isLeftEarly) socket.end();
    if (hasNext) sockets.factory(to);
    await once(socket, "close");
    assert.deepEqual(heard, { data: "late", ends, endsOfUser: 1 });
  });
