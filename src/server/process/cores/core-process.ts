// One process of a core, as the supervisor sees it.
import { fork } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { ServerConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import { CoreExit } from "./calls";
import type { CoreCalls, Question, SharedPort, StartedCore, SupervisorCalls } from "./calls";
import { Channel } from "./channel";
import type { TcpHandle } from "./channel";

/** A core that has not answered for this long gets no further connections or questions, until it does. */
const STALLED_MS = 2000;
/** A process that takes longer to end has threads that wait for a frozen disk. It may never end. */
const ENDING_MS = 10_000;

export class CoreProcess {
  readonly channel: Channel<CoreCalls>;
  /** Resolves with the exit code or the signal. A process that cannot end counts as failed. */
  readonly ended: Promise<number | NodeJS.Signals>;
  hasStarted = false;
  /** The core's own reason for its exit. */
  failure: string | undefined;
  private readonly child: ChildProcess;
  private resolveEnded!: (end: number | NodeJS.Signals) => void;
  private unanswered = 0;
  private heardMs = 0;

  constructor(
    readonly core: number,
    readonly restarts: number,
    calls: Omit<SupervisorCalls, "failing">,
    private readonly logger: Logger,
  ) {
    const child = fork(join(__dirname, "core-main.js"), [String(core)], {
      stdio: ["ignore", "pipe", "inherit", "ipc"],
      serialization: "advanced",
    });
    this.child = child;
    const failing = (reason: string): void => {
      this.failure ??= reason;
      this.awaitEnd();
    };
    this.channel = new Channel(child, { ...calls, failing });
    child.on("error", (error) => failing(error.message));
    // The core has applied the log level, which CONFIG SET may change, and has serialized its errors.
    const log = logger.child({ core }, { level: "trace", serializers: { err: (error: unknown) => error } });
    // Without file descriptors, the process has not started and has no pipes.
    if (child.pid !== undefined)
      createInterface({ input: child.stdout! }).on("line", (line) => relay(line, log));
    this.ended = new Promise((resolve) => {
      this.resolveEnded = resolve;
    });
    child.once("close", (code, signal) => this.resolveEnded(signal ?? code!));
  }

  async start(config: ServerConfig): Promise<StartedCore> {
    const started = await this.channel.call("start", config);
    this.hasStarted = true;
    return started;
  }

  get isAnswering(): boolean {
    return (
      this.hasStarted &&
      this.channel.isOpen &&
      this.failure === undefined &&
      (this.unanswered === 0 || performance.now() - this.heardMs < STALLED_MS)
    );
  }

  /** If the core ends meanwhile, the client loses its connection, as the core's other clients do. */
  async adopt(port: SharedPort, connection: TcpHandle): Promise<void> {
    await this.watched(this.channel.call("adopt", port, connection));
  }

  /** Resolves with undefined if the core does not answer. */
  async ask(question: Question): Promise<unknown> {
    if (this.child.exitCode === CoreExit.removed) return null;
    if (!this.isAnswering) return undefined;
    return within(STALLED_MS, this.watched(this.channel.call("answer", question)));
  }

  /** A core that is still starting may wait for other machines. Its files are safe at any moment. */
  async wind(step: "drain" | "stop"): Promise<void> {
    if (this.hasStarted) await this.watched(this.channel.call(step));
    else this.kill();
  }

  /** After SIGKILL, a frozen disk would keep the core's ports open. The addon closes them at this signal, and then lets it end the process. */
  kill(): void {
    this.child.kill("SIGALRM");
    this.child.kill("SIGCONT");
    this.awaitEnd();
  }

  private awaitEnd(): void {
    const giveUp = (): void => {
      this.child.kill("SIGKILL");
      this.resolveEnded(CoreExit.failed);
    };
    setTimeout(giveUp, ENDING_MS).unref();
  }

  /** These calls fail when the process ends, which `ended` reports. */
  private async watched<T>(call: Promise<T>): Promise<T | undefined> {
    if (this.unanswered++ === 0) this.heardMs = performance.now();
    const answer = await call.catch((error: unknown) => {
      if (this.channel.isOpen)
        this.logger.error({ core: this.core, err: error }, "a call to a core has failed");
      return undefined;
    });
    this.unanswered--;
    this.heardMs = performance.now();
    return answer;
  }
}

/** Resolves with undefined after the time. */
export function within<T>(timeoutMs: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(undefined), timeoutMs);
    work.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}

function relay(line: string, logger: Logger): void {
  try {
    const { level, msg, ...fields } = JSON.parse(line) as { level: "info"; msg: string };
    logger[level]({ ...fields, time: undefined }, msg);
  } catch {
    // V8 prints plain text, and a crash can cut a line.
    logger.warn(line);
  }
}
