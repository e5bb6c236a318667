// The receiving side of forwarding, on the leader: runs the commands of other nodes' clients, each through the client's
// stand-in.
//
// A stand-in is kept while its client has state here: watched keys, or a place among those who wait for data. Any other one lasts only while
// requests keep coming. If there are too many, one that was not used lately is closed.
// If it watched keys, the client's next EXEC answers as if they had changed.
import type {
  ClientName,
  ForwardAnswer,
  ForwardedRequest,
  NodeReceipts,
  RequestServer,
} from "../../../../database/dispatch/index";
import type { ClientList } from "../../client-list";
import type { StandIn } from "./stand-in";

const MAX_STAND_INS = 10_000;
/** A stand-in without state is closed when it has had no request for this long, or for up to twice as long. */
const IDLE_MS = 1000;
const NOTHING = Buffer.alloc(0);

interface Kept {
  readonly client: ClientName;
  readonly standIn: StandIn;
  /** It has run a request since the last sweep, and since it took its place in `all`. */
  isUsed: boolean;
}

export class StandIns implements RequestServer {
  private readonly maxStandIns: number;
  /** The next one to be closed comes first. */
  private readonly all = new Set<Kept>();
  /** Clients of different nodes may have the same number. */
  private readonly byConnection = new Map<number, readonly Kept[]>();
  private sweptMs = 0;

  constructor(
    private readonly clientList: ClientList,
    private readonly receipts: NodeReceipts,
    maxStandIns = MAX_STAND_INS,
  ) {
    this.maxStandIns = maxStandIns;
  }

  get count(): number {
    return this.all.size;
  }

  serve(request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    const { client } = request;
    const kept = this.find(client);
    const standIn = kept?.standIn;
    // A request that is late, or that follows one which has not run, must not run either.
    const isKnown = standIn?.isClosed === false;
    const isExpected = (isKnown || request.isFirst) && standIn?.expects(request) !== false;
    if (!isExpected) return done(refusalOf(request));
    if (request.isFirst && standIn?.isBusy === true) {
      // The client's node no longer waits for the earlier requests.
      standIn.close();
    }
    if (request.watched === "kept" && standIn?.isWatching !== true) {
      // The stand-in that watched the keys was closed. A newer one does not know them.
      this.release(client);
      return done({ kind: "stateLost" });
    }
    if (kept === undefined || kept.standIn.isClosed) return this.create(client).run(request, done);
    kept.isUsed = true;
    kept.standIn.run(request, done);
  }

  release(client: ClientName): void {
    const kept = this.find(client);
    if (kept === undefined) return;
    const others = this.withNumber(client).filter((other) => other !== kept);
    if (others.length > 0) this.byConnection.set(client.connection, others);
    else this.byConnection.delete(client.connection);
    this.all.delete(kept);
    kept.standIn.close();
  }

  /** Call this often. */
  sweep(nowMs: number): void {
    if (nowMs - this.sweptMs < IDLE_MS) return;
    this.sweptMs = nowMs;
    for (const kept of this.all) {
      if (!kept.isUsed && !kept.standIn.hasState) this.release(kept.client);
      kept.isUsed = false;
    }
  }

  private withNumber({ connection }: ClientName): readonly Kept[] {
    return this.byConnection.get(connection) ?? [];
  }

  private find(wanted: ClientName): Kept | undefined {
    return this.withNumber(wanted).find(
      ({ client }) => client.node === wanted.node && client.process === wanted.process,
    );
  }

  private create(client: ClientName): StandIn {
    this.release(client);
    if (this.all.size >= this.maxStandIns) this.evict();
    const kept = { client, standIn: this.clientList.standIn(client, this.receipts), isUsed: false };
    this.all.add(kept);
    this.byConnection.set(client.connection, [...this.withNumber(client), kept]);
    return kept.standIn;
  }

  /** Closes the first idle stand-in that was not used lately. Used ones move to the end, where the loop meets them again. */
  private evict(): void {
    for (const kept of this.all) {
      if (kept.standIn.isBusy) continue;
      if (!kept.isUsed) return this.release(kept.client);
      kept.isUsed = false;
      this.all.delete(kept);
      this.all.add(kept);
    }
  }
}

function refusalOf({ database }: ForwardedRequest): ForwardAnswer {
  return { kind: "answered", reply: NOTHING, replies: 0, database };
}
