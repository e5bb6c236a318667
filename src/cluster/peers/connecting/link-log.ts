// Logs the state of the connections to one node. Attempts are repeated twice a second, so each reason is logged only once
// until all lanes are connected again. Failures of the first second are not logged: nodes start one after another.
import type { Clock } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import { LARGE_PACKETS_LOST } from "./probe";

/** A stranger could otherwise fill the log with ever new reasons. */
const MAX_REASONS = 100;
const TIMEOUT_MS = 1000;

export class LinkLog {
  /** True from the first sign of it until the lanes are connected again. A relay does not count, if this node knows of it. */
  losesLargePackets = false;
  private isRelayed = false;
  /** Reasons that were logged. */
  private readonly reasons = new Set<string>();
  /** When the first attempt failed, if one has since all lanes were connected. */
  private failedMs: number | undefined;

  constructor(
    /** undefined for connections of unknown nodes. */
    private readonly node: number | undefined,
    private readonly logger: Logger,
    private readonly clock: Clock,
    /** Whether all lanes are connected. */
    private readonly isConnected: () => boolean,
  ) {}

  /** A lane has lost its connection, or could not get one. */
  failed(address: string, reason: string): void {
    if (reason === LARGE_PACKETS_LOST) return this.lostLargePackets();
    const nowMs = this.clock.monotonicMs();
    this.failedMs ??= nowMs;
    if (nowMs - this.failedMs < TIMEOUT_MS) return;
    if (this.reasons.has(reason) || this.reasons.size >= MAX_REASONS) return;
    this.reasons.add(reason);
    const { node, logger } = this;
    if (node === undefined) logger.warn({ address, reason }, "connection to the gRPC port refused");
    else logger.warn({ node, address, reason }, "node is not connected; trying again");
  }

  private lostLargePackets(): void {
    // A probe that a cut has interrupted may time out after the lanes have connected again.
    if (this.losesLargePackets || (this.isConnected() && !this.isRelayed)) return;
    this.losesLargePackets = true;
    const advice = "Check the MTU of both machines, and of the network between them.";
    this.logger.warn({ node: this.node, advice }, "the link to a node loses large packets");
  }

  /** The urgent lane is connected, through this node or directly. */
  tookWay(through: number | undefined): void {
    this.isRelayed = through !== undefined;
    if (through === undefined) return;
    const advice = "Repair the network between both nodes.";
    this.logger.warn({ node: this.node, through, advice }, "node is reached only through another one");
  }

  direct(): void {
    this.logger.info({ node: this.node }, "node is reached directly again");
  }

  /** A lane is connected. */
  connected(): void {
    if (!this.isConnected()) return;
    const afterMs = this.failedMs === undefined ? 0 : Math.round(this.clock.monotonicMs() - this.failedMs);
    this.failedMs = undefined;
    this.losesLargePackets &&= this.isRelayed;
    this.reasons.clear();
    this.logger.info({ node: this.node, afterMs }, "node is connected");
  }
}
