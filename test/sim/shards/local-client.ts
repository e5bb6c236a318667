// A client on the machine of a node, for commands that are not in the history. No fault of the network reaches it, and it takes all output at once.
import type { ClientSocket, SocketHandler } from "../../../src/adapters/redis/sockets/socket-layer";
import type { SeededRandom } from "../../../src/base/index";
import { ReplyParser, encodeCommand } from "../../../src/resp/index";
import type { OutputBlock, Reply } from "../../../src/resp/index";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import type { SimulatedCluster } from "../cluster/simulated-cluster";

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
    readonly process: ClusterProcess,
    private readonly ended: (output: Buffer) => void = () => undefined,
  ) {
    this.handler = process.server.accept(this);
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

/** Sends commands on a new connection. `done` gets fewer replies if the node is down, or ends the connection. */
export function sendToAnyNode(
  world: SimulatedCluster,
  random: SeededRandom,
  commands: readonly (readonly string[])[],
  done: (replies: readonly Reply[]) => void,
): void {
  const { process } = random.pick(world.nodes);
  if (process === undefined || process.life.isStopped || process.failure !== undefined) return done([]);
  const client = new LocalClient(process);
  client.send(...commands);
  const poll = (): void => {
    const { replies } = client;
    if (replies.length < commands.length && client.isOpen) return void world.agenda.after(POLL_MS, poll);
    client.close();
    done(replies);
  };
  poll();
}
