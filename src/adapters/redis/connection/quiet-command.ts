// A short way into the shared request (forwarding/shared/), for clients that wait for each reply.
//
// A connection is *quiet* while it has nothing else to do. Then the bytes go straight from its socket into the request, and from the answer to its
// socket. They pass by its parser, execution and reply stream, which are rarely in the processor's cache (perf-reports/replication.md). Later
// commands of the client wait for this one, because it may be declined and run again.
//
//   chunk ── quiet, and one command for another node ──▶ request ─┬── still quiet ─────▶ socket
//                                                                 ├── otherwise ───────▶ reply stream
//                                                                 └── it has not run ──▶ parser
import { slotOf } from "../../../base/index";
import type { Site } from "../../../kv/index";
import type { Arguments } from "../../../resp/index";
import { ERR_LEADER_LOST, ERR_NOT_PROPOSED } from "../dispatch-errors";
import { RECORD_HEAD_BYTES } from "../forwarding/shared/messages";
import { MAX_RUN_BYTES, STAND_IN_REQUESTS, isSharedAt } from "../forwarding/shared/run-sharer";
import type { Sharer } from "../forwarding/shared/shared-request";
import type { SharedRequests } from "../forwarding/shared/shared-requests";
import type { Command } from "../table/context";
import { refusalOf } from "./admission";
import { countArrival, sitesOf } from "./command-site";
import type { ExecutingClient } from "./executing-client";

export class QuietCommand implements Sharer {
  /** The command that is under way. */
  command: Command | undefined = undefined;
  database = 0;
  protocol: 2 | 3 = 2;
  readonly commandCount = 1;
  private isQuiet = false;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly requests: SharedRequests,
  ) {}

  /** Call this whenever the connection has done something. */
  review(): void {
    const { connection } = this;
    this.database = connection.database;
    this.protocol = connection.protocol;
    this.isQuiet = connection.isQuiet && this.isPossible;
  }

  /** A shared request says nothing about its clients. This node checks their rights. */
  private get isPossible(): boolean {
    const { author, replies, standInRequests, trace, tracking } = this.connection;
    if (tracking !== undefined || trace !== undefined || author !== undefined) return false;
    return replies.isUngated && standInRequests === 0;
  }

  /** Sends a chunk as it is. Returns false if the connection must parse it. */
  takes(bytes: Buffer, start: number, end: number, nowMs: number): boolean {
    if (!this.isQuiet || this.command !== undefined || end - start > MAX_RUN_BYTES) return false;
    const { connection, requests } = this;
    const { server } = connection;
    const args = requests.onlyCommandIn(bytes, start, end);
    const command = args && server.table.resolve(args);
    if (args === undefined || args.count < 2 || command?.hasFixedKeys !== true) return false;
    if (!isSharedAt(requests.nodes.level, command)) return false;
    const site = this.siteOf(args);
    const to = requests.nodes.targetOf(site.leader);
    if (to === undefined || server.settings.clusterMode || server.pause.isActive) return false;
    if (connection.socket.bufferedBytes > 0 || refusalOf(connection, command, args) !== undefined)
      return false;
    const { placement } = connection;
    const sites =
      command.hasOneKey || placement.only !== undefined ? undefined : sitesOf(connection, command, args);
    const isSpanning = sites !== undefined && sites.length > 1;
    if (isSpanning && !server.forwarder!.together.canHost(site, sites)) return false;
    if (isSpanning) placement.arrivals?.addSpanning();
    server.statistics.commandsTotal++;
    countArrival(connection, command, isSpanning ? 0 : site.group);
    connection.lastCommand = command.name;
    this.command = command;
    const written = command.isRead ? undefined : site;
    requests.requestFor(to, written, this, nowMs).add(this, written, bytes, start, end);
    return true;
  }

  /** The group of the first key. */
  private siteOf(args: Arguments): Site {
    const { placement } = this.connection;
    return placement.only ?? placement.siteOf(slotOf(args.buffer, args.start(1), args.end(1)));
  }

  replied(answer: Buffer, recordAt: number, end: number, elapsedUs: number): void {
    const start = recordAt + RECORD_HEAD_BYTES;
    // A long reply has to meet the client's output limits.
    if (this.isQuiet && !this.connection.isClosing && end - start <= MAX_RUN_BYTES)
      this.replyToSocket(answer, start, end, elapsedUs);
    else this.replyToStream(answer.subarray(start, end), elapsedUs);
  }

  lost(elapsedUs: number): void {
    this.replyToStream(ERR_LEADER_LOST, elapsedUs);
  }

  notRun(command: Buffer, elapsedUs: number): void {
    const { connection } = this;
    if (connection.isClosing) return this.replyToStream(ERR_NOT_PROPOSED, elapsedUs);
    this.command = undefined;
    connection.standInRequests = STAND_IN_REQUESTS;
    connection.server.statistics.commandsTotal--;
    connection.runCommand(() => connection.repeat(command));
  }

  private replyToSocket(answer: Buffer, start: number, end: number, elapsedUs: number): void {
    const { server, socket } = this.connection;
    const { writer } = this.requests;
    const command = this.command!;
    this.command = undefined;
    writer.bytesFrom(answer, start, end);
    server.accounting.forwarded(writer, command, 0, elapsedUs);
    command.latencyUs.record(elapsedUs);
    server.statistics.writesTotal++;
    server.statistics.netOutputBytesTotal += end - start;
    socket.write(writer.take()!);
  }

  /** A string is an error. */
  private replyToStream(its: Buffer | string, elapsedUs: number): void {
    const { connection } = this;
    const { replies, reply, server } = connection;
    const command = this.command!;
    this.command = undefined;
    if (connection.isClosed) return;
    if (connection.hasCommandsAhead) connection.standInRequests = STAND_IN_REQUESTS;
    connection.runCommand(() => {
      if (typeof its === "string") reply.error(its);
      else reply.bytesFrom(its, 0, its.length);
      server.accounting.forwarded(reply, command, replies.replyAt, elapsedUs);
      replies.answered(command, 0, server.clock.monotonicMs() - elapsedUs / 1000);
    });
  }
}
