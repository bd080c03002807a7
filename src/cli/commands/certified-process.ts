import { fork, type ChildProcess } from "node:child_process";
import { notYet, type Consumer, type Deliveries, type Report } from "../../testing/consumer.ts";
import { HandlerFailed } from "../../testing/play.ts";
import { exitCodes } from "../exit-codes.ts";

/** What the parent asks of the process that has the handler, one question at a time. */
type Question =
  | { readonly ask: "prepare"; readonly url: string }
  | { readonly ask: "deliver"; readonly deliveries: Deliveries }
  | { readonly ask: "leave" };

type Reply =
  | { readonly kind: "alive" }
  | { readonly kind: "done"; readonly report: Report | undefined }
  | { readonly kind: "failed"; readonly text: string };

const beatMs = 1_000;
const silentMs = 20_000;
const keptOutput = 2_000;

/** Answers the parent's questions in the process of the handler, until the parent ends it. */
export async function serveParent(load: () => Promise<Consumer>): Promise<void> {
  const reply = (answer: Reply): void => void process.send?.(answer);
  setInterval(() => reply({ kind: "alive" }), beatMs).unref();
  const loading = load();
  loading.catch(() => undefined);
  process.on("message", (question: Question) => {
    const answer = async (): Promise<Reply> => {
      const consumer = await loading;
      if (question.ask === "deliver")
        return { kind: "done", report: await consumer.deliver(question.deliveries) };
      await (question.ask === "prepare" ? consumer.prepare(question.url) : consumer.leave());
      return { kind: "done", report: undefined };
    };
    answer().then(reply, (error: unknown) => {
      const text = error instanceof Error ? error.message : String(error);
      reply({ kind: "failed", text });
    });
  });
  process.once("disconnect", () => process.exit(exitCodes.failed));
  await new Promise(() => undefined);
}

/** A consumer in a process of its own, which can be killed. It starts again for the next question. `url` is its `DATABASE_URL`. */
export function consumerInChild(args: readonly string[], url: string): Consumer {
  let child: ChildProcess | undefined;
  let killed = false;

  function start(): ChildProcess {
    killed = false;
    const started = fork(process.argv[1]!, [...args, "--consumer-process"], {
      env: { ...process.env, DATABASE_URL: url },
      serialization: "advanced",
      stdio: ["ignore", "pipe", "pipe", "ipc"],
    });
    // A question to a process that is about to end. Its end is the answer.
    started.on("error", () => undefined);
    started.once("exit", () => {
      if (child === started) child = undefined;
    });
    return started;
  }

  /** Resolves with `undefined` if the process was killed meanwhile. */
  function ask(question: Question): Promise<Report | undefined> {
    const asked = (child ??= start());
    let output = "";
    const keep = (chunk: Buffer): void => void (output = (output + chunk.toString()).slice(-keptOutput));
    asked.stdout!.on("data", keep);
    asked.stderr!.on("data", keep);
    return new Promise<Report | undefined>((resolve, reject) => {
      let timer: NodeJS.Timeout;
      const blocked = (): void => {
        child = undefined;
        end();
        asked.kill("SIGKILL");
        reject(new HandlerFailed("The handler blocks its process, as an endless loop does."));
      };
      const wait = (): void => {
        clearTimeout(timer);
        timer = setTimeout(blocked, silentMs);
      };
      const onExit = (code: number | null, signal: string | null): void => {
        end();
        if (killed) return resolve(undefined);
        const how = `The handler ended its process (${signal ?? `exit code ${code}`}). Let it return, or throw an error.`;
        reject(new HandlerFailed([how, ...lastWords(output)].join("\n")));
      };
      const onMessage = (reply: Reply): void => {
        if (reply.kind === "alive") return wait();
        end();
        if (reply.kind === "done") return resolve(reply.report);
        reject(new HandlerFailed(reply.text));
      };
      const end = (): void => {
        clearTimeout(timer);
        asked.off("message", onMessage).off("exit", onExit);
        asked.stdout!.off("data", keep).resume();
        asked.stderr!.off("data", keep).resume();
      };
      asked.on("message", onMessage).on("exit", onExit);
      wait();
      asked.send(question);
    });
  }

  return {
    prepare: async (url) => void (await ask({ ask: "prepare", url })),
    async deliver(deliveries) {
      const report = await ask({ ask: "deliver", deliveries });
      if (report !== undefined) return report;
      return { answers: deliveries.lists.map((list) => list.map(() => notYet)), applied: [], outside: [] };
    },
    async leave() {
      if (child !== undefined) await ask({ ask: "leave" });
    },
    kill() {
      killed = true;
      child?.kill("SIGKILL");
      child = undefined;
    },
  };
}

/** The end of what the process wrote, without stack traces and what Node.js adds. */
const lastWords = (output: string): readonly string[] =>
  output
    .split("\n")
    .filter((line) => line.trim() !== "" && !/^\s+at |^Node\.js v|^\s*\^/.test(line))
    .slice(-3);
