// A client on the machine of a node, for commands that are not in the history. No fault of the network reaches it, and it takes all output at once.
import type { ClientSocket, SocketHandler } from "../../../src/protocols/redis/sockets/socket-layer";
import { assert } from "../../../src/base/primitives/index";
import { ReplyError, ReplyParser, encodeCommand } from "../../../src/formats/resp/index";
import type { OutputBlock, Reply } from "../../../src/formats/resp/index";
import type { Running, Target } from "../cluster/faults/fault";
import { Actor } from "../cluster/simulated-cluster";
import type { Stage } from "../cluster/simulated-cluster";

const POLL_MS = 5;

export class LocalClient implements ClientSocket {
  readonly remoteAddress = "127.0.0.1:40001";
  readonly localAddress = "127.0.0.1:6379";
  readonly fileDescriptor = 9;
  readonly bufferedBytes = 0;
  private readonly handler: SocketHandler;
  private readonly output: Buffer[] = [];
  private isClosed = false;

  /** `ended` is called if the server closes the connection. */
  constructor(
    readonly process: Running,
    private readonly ended: (output: Buffer) => void = () => undefined,
  ) {
    this.handler = process.assembled.redis.accept(this);
  }

  get isOpen(): boolean {
    return !this.isClosed && !this.process.life.isDead;
  }

  /** All replies so far. */
  get replies(): readonly Reply[] {
    const parser = new ReplyParser();
    parser.push(Buffer.concat(this.output));
    const replies: Reply[] = [];
    for (let reply = parser.next(); reply !== undefined; reply = parser.next()) replies.push(reply);
    return replies;
  }

  send(...commands: readonly (readonly string[])[]): void {
    const bytes = Buffer.concat(commands.map((words) => encodeCommand(words)));
    this.process.life.post(0, () => this.handler.chunk(bytes), "clients");
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.process.life.post(0, () => this.handler.closed(), "clients");
  }

  write(block: OutputBlock): void {
    this.output.push(Buffer.from(block.filled()));
    this.process.pool.release(block);
  }

  pause(): void {
    // Its commands are too few to fill a buffer.
  }

  resume(): void {
    // It has not paused.
  }

  end(): void {
    if (this.isClosed) return;
    this.close();
    this.ended(Buffer.concat(this.output));
  }

  destroy(): void {
    this.end();
  }
}

type Commands = readonly (readonly string[])[];

/** Clients that send each request on a new connection, to any node. */
export class RoamingClients<World extends Stage = Stage> extends Actor<World> {
  /** A recovery may have taken acknowledged writes back. */
  hasLostWrites = false;
  private waiting = 0;

  get hasEnded(): boolean {
    return this.waiting === 0;
  }

  protected repeat(act: (next: () => void) => void, maxPauseMs: number): void {
    this.world.agenda.after(this.random.fraction() * maxPauseMs, () => {
      if (!this.isCalm) act(() => this.repeat(act, maxPauseMs));
    });
  }

  /** `act` begins something, and does not wait for it. */
  protected every(maxPauseMs: number, act: () => void): void {
    this.repeat((next) => {
      act();
      next();
    }, maxPauseMs);
  }

  /** Undefined if the node takes no clients now. */
  protected connect({ process } = this.random.pick(this.world.nodes), ended?: (output: Buffer) => void) {
    const serves = process?.life.isStopped === false && process.assembled.storageFailure === undefined;
    return serves ? new LocalClient(process, ended) : undefined;
  }

  /** `done` gets fewer replies if the node is down, or ends the connection. */
  protected send(commands: Commands, done: (replies: readonly Reply[]) => void, node?: Target): void {
    const client = this.connect(node);
    if (client === undefined) return done([]);
    client.send(...commands);
    this.waiting++;
    const poll = (): void => {
      const { replies } = client;
      if (replies.length < commands.length && client.isOpen) return this.world.agenda.after(POLL_MS, poll);
      client.close();
      this.waiting--;
      done(replies);
    };
    poll();
  }

  /** At rest, all commands must succeed. */
  protected async ask(...commands: Commands): Promise<readonly Reply[]> {
    const replies: Reply[] = [];
    this.send(commands, (given) => replies.push(...given));
    await this.world.runUntil(`${commands[0]![0]} is answered`, () => this.hasEnded);
    const error = replies.find((reply) => reply instanceof ReplyError);
    assert(
      !error && replies.length === commands.length,
      `${commands.join()} succeeds at rest: ${error?.message}`,
    );
    return replies;
  }
}
