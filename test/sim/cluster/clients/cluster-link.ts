// A client's connection over the simulated network. Bytes keep their order and take their time. They wait while the
// client and the node cannot reach each other. The client may give up the connection while its own bytes are still on
// their way.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import type { OutputBlock } from "../../../../src/formats/resp/index";
import type { Operation } from "../../checks/history";
import { SimLink } from "../../sim-link";
import type { Agenda } from "../agenda";
import type { ClusterProcess } from "../nodes/cluster-process";

const RETRY_MS = 30;

export interface LinkEnds {
  answered(operation: Operation, reply: string): void;
  /** The client sees that the server has closed the connection, or is gone. */
  ended(): void;
}

export class ClusterLink extends SimLink {
  /** The client has given up the connection. */
  isAbandoned = false;
  private inputMoves = false;
  private outputMoves = false;
  private isEndSeen = false;

  constructor(
    process: number,
    database: number,
    readonly server: ClusterProcess,
    kernelTakesAll: boolean,
    private readonly agenda: Agenda,
    private readonly random: SeededRandom,
    private readonly latencyMs: number,
    private readonly ends: LinkEnds,
  ) {
    super(process, database, server.server, server.pool, kernelTakesAll);
  }

  protected override replying(): void {
    // The queued commands of a transaction are answered, too.
    if (this.operations.length > this.runningAt) this.server.replyingTo(this);
  }

  // ── To the server ─────────────────────────────────────────────────────────────────────────────────────────────────

  override send(operation: Operation): void {
    super.send(operation);
    this.moveInput(this.delayMs);
  }

  private get delayMs(): number {
    return this.latencyMs * (0.5 + this.random.fraction());
  }

  private moveInput(delayMs: number): void {
    if (this.inputMoves) return;
    this.inputMoves = true;
    this.agenda.after(delayMs, () => {
      if (this.server.node.isCutFromClients) {
        this.inputMoves = false;
        return this.moveInput(RETRY_MS);
      }
      this.server.life.post(0, () => this.takeInput(), "clients");
    });
  }

  private takeInput(): void {
    this.inputMoves = false;
    if (this.isClosed || this.ended || !this.hasInput) return;
    // Bytes that were on their way when the server paused the connection may still arrive.
    if (this.paused && this.random.chance(0.9)) return this.moveInput(RETRY_MS / 3);
    this.deliverChunk(this.random);
    if (this.hasInput) this.moveInput(this.delayMs);
  }

  /** The client disconnects. Bytes that it has sent may still arrive before the server notices. */
  abandon(): void {
    if (this.isAbandoned) return;
    this.isAbandoned = true;
    const close = (): void => {
      if (this.isClosed) return;
      if (this.server.node.isCutFromClients) return this.agenda.after(RETRY_MS, close);
      const disconnect = (): void => {
        if (!this.isClosed) this.disconnect();
      };
      this.server.life.post(0, disconnect, "clients");
    };
    this.agenda.after(this.delayMs * (this.random.chance(0.5) ? 3 : 0.5), close);
  }

  // ── From the server ───────────────────────────────────────────────────────────────────────────────────────────────

  override write(block: OutputBlock): void {
    super.write(block);
    this.moveOutput(this.delayMs);
  }

  override end(): void {
    super.end();
    this.moveOutput(this.delayMs);
  }

  override destroy(): void {
    super.destroy();
    this.moveOutput(this.delayMs);
  }

  override serverDied(): void {
    super.serverDied();
    this.moveOutput(this.delayMs * (this.random.chance(0.2) ? 20 : 2));
  }

  private moveOutput(delayMs: number): void {
    if (this.outputMoves) return;
    this.outputMoves = true;
    this.agenda.after(delayMs, () => {
      this.outputMoves = false;
      if (this.server.node.isCutFromClients) return this.moveOutput(RETRY_MS);
      // A server that is still running learns that its socket has room again.
      if (this.isClosed) this.takeOutput();
      else this.server.life.post(0, () => this.takeOutput(), "clients");
    });
  }

  private takeOutput(): void {
    if (this.isAbandoned) return;
    if (this.hasOutput) {
      // Some of the output that was on its way from a dead server is lost.
      if (!this.isClosed || this.random.chance(0.7)) {
        this.take(this.random, (operation, reply) => this.ends.answered(operation, reply));
        return this.moveOutput(this.delayMs);
      }
    } else if (!this.ended && !this.isClosed) {
      return;
    }
    if (this.isEndSeen) return;
    this.isEndSeen = true;
    this.ends.ended();
  }
}
