// One run of a node's process, as the program sees it.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Writable } from "node:stream";
import { Background } from "./background";
import type { BasaltFailure } from "./entry";
import { failure } from "./messages";
import type { Answer, Call, NodeCalls } from "./messages";

const PROGRAM = join(__dirname, "../../cli/embedded-loader.js");
/** A node that has not stopped by then is killed. That loses no acknowledged write. */
const STOP_MS = 20_000;
const KEPT_COMPLAINT_LENGTH = 4000;
/** The program's own preloads, inspector, coverage, tuning and BASALT_DATA_DIR are not meant for the node. */
const OF_THE_PROGRAM = /^(BASALT_|NODE_|UV_|GRPC_|WATCH_REPORT_|DEBUG$)/;
/** These say where the machine has its certificates, its proxy and its data for Unicode. */
const OF_THE_MACHINE = /^NODE_(EXTRA_CA_CERTS|USE_SYSTEM_CA|USE_ENV_PROXY|ICU_DATA)$/;

export interface Surroundings {
  /** In errors: "Basalt", or "Node 2". */
  readonly name: string;
  readonly workingDirectory: string;
  /** That of a temporary folder. */
  readonly heldPipe: Writable | undefined;
  readonly log: (line: string) => void;
  readonly crashed: (error: BasaltFailure) => void;
}

export class NodeProcess {
  state: "running" | "paused" | "down" = "running";
  private readonly child: ChildProcess;
  private readonly background: Background;
  /** Resolves with the error that calls get from then on. */
  private readonly ended: Promise<BasaltFailure>;
  private readonly waiting = new Map<number, (answer: Answer) => void>();
  private readonly sentSignals = new Set<NodeJS.Signals>();
  private lastId = 0;
  private complaint = "";

  constructor(private readonly surroundings: Surroundings) {
    const env = Object.entries(process.env).filter(
      ([name]) => !OF_THE_PROGRAM.test(name) || OF_THE_MACHINE.test(name),
    );
    // In a session of its own, the node gets no Ctrl-C. So the program can still use it while it shuts down.
    const child = spawn(process.execPath, [PROGRAM], {
      cwd: surroundings.workingDirectory,
      // Node.js passes this variable on unless it is set.
      env: { ...Object.fromEntries(env), NODE_V8_COVERAGE: "" },
      detached: true,
      stdio: [surroundings.heldPipe ?? "ignore", "pipe", "pipe", "ipc"],
    });
    this.child = child;
    this.background = new Background(child);
    this.ended = this.background.ended.then((startError) => this.end(startError));
    // Without file descriptors, the process has not started and has no pipes.
    if (child.pid === undefined) return;
    child.on("message", (answer: Answer) => this.waiting.get(answer.id)?.(answer));
    createInterface({ input: child.stdout! }).on("line", surroundings.log);
    child.stderr!.setEncoding("utf8").on("data", (text: string) => {
      this.complaint = (this.complaint + text).slice(-KEPT_COMPLAINT_LENGTH);
    });
  }

  get pid(): number {
    return this.child.pid!;
  }

  async call<Name extends keyof NodeCalls>(
    name: Name,
    argument?: Parameters<NodeCalls[Name]>[0],
  ): Promise<Awaited<ReturnType<NodeCalls[Name]>>> {
    if (this.state === "down" || this.child.pid === undefined) throw await this.ended;
    const call: Call = { id: ++this.lastId, name, argument };
    const answered = new Promise<Answer>((resolve) => this.waiting.set(call.id, resolve));
    // If the channel is closed, the end of the process answers the call.
    this.child.send(call, () => undefined);
    const { result, error } = await this.background.waitFor(answered);
    this.waiting.delete(call.id);
    if (error !== undefined) throw failure(error.code, error.message);
    return result as Awaited<ReturnType<NodeCalls[Name]>>;
  }

  pause(): void {
    if (this.state !== "running") return;
    this.signal("SIGSTOP");
    this.state = "paused";
    this.failCalls(failure("PAUSED", `${this.surroundings.name} was paused.`));
  }

  resume(): void {
    if (this.state !== "paused") return;
    this.signal("SIGCONT");
    this.state = "running";
  }

  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.background.waitFor(this.ended);
  }

  async stop(): Promise<void> {
    this.resume();
    this.signal("SIGTERM");
    const limit = setTimeout(() => this.signal("SIGKILL"), STOP_MS);
    await this.background.waitFor(this.ended);
    clearTimeout(limit);
  }

  /** Signals the whole process group, because `cores` starts further processes. */
  private signal(name: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.child;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    this.sentSignals.add(name);
    try {
      process.kill(-pid, name);
    } catch (error) {
      // The process has just ended, and the event is still to come.
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }

  private end(startError: Error | undefined): BasaltFailure {
    const { name, crashed } = this.surroundings;
    const { exitCode, signalCode } = this.child;
    const isCrash = signalCode === null ? exitCode !== 0 : !this.sentSignals.has(signalCode);
    const how = startError?.message ?? signalCode ?? `exit code ${exitCode}`;
    const error = isCrash
      ? failure("CRASHED", `${name} has crashed (${how}). ${this.complaint}`.trim())
      : failure("STOPPED", `${name} has stopped.`);
    this.state = "down";
    if (isCrash) crashed(error);
    this.failCalls(error);
    return error;
  }

  private failCalls(error: BasaltFailure): void {
    for (const [id, answer] of this.waiting) answer({ id, error });
  }
}
