// The options of `NodeLinks`, and its statistics.
import type { Clock, Scheduler } from "../../base/primitives/index";
import type { Logger } from "../../base/observability/index";
import type { LaneName } from "../messages/index";
import type { PortService } from "./admin/schema-file";
import type { CommandListener } from "./lanes/command-lane";
import type { Identity } from "./connecting/handshake";
import type { Introduced } from "./introductions";
import type { PeerBatch } from "../../raft/host/index";
import type { LaneStatistics } from "./lanes/lane";
import type { StrangerLimits } from "./connecting/strangers";
import type { ServeTransaction } from "./lanes/transaction-lane";
import type { TlsFiles } from "../../base/config/index";

export interface NodeLinksOptions extends Omit<Identity, "secret">, CommandListener {
  /** The address to listen on. Port 0 chooses a free one. */
  readonly host: string;
  readonly port: number;
  /** The other nodes and their addresses, as "host:port". */
  readonly addresses: ReadonlyMap<number, string>;
  /** Another node introduces itself. Answers it, or throws a BasaltError that tells it why not. */
  readonly introduced: Introduced;
  /** Known to all nodes of the cluster. The caller requires one if the node listens beyond loopback. */
  readonly secret?: string | undefined;
  /** Connections use TLS, and both sides must have a certificate of this authority. */
  readonly tls?: TlsFiles | undefined;
  /** The addon serves trunks without TLS, on this many threads of their own, which may be 0. undefined leaves them to Node. */
  readonly ioThreads?: number | undefined;
  /** Further services on the same port, such as `adminServices`. */
  readonly services?: readonly PortService[];
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** Raft messages have arrived: call `NodeHost.receive`. */
  readonly received: (batch: PeerBatch) => void;
  /** Raft messages to this node were lost: call `NodeHost.reportUnreachable`. */
  readonly unreachable: (node: number) => void;
  /** This node lives, but cannot answer at the moment: call `NodeHost.reportBusy`. */
  readonly busy: (node: number) => void;
  /** The coordinator of a transaction asks a group of this node: call `TransactionRouter.serve`. */
  readonly transactionRequested: ServeTransaction;
  /** Tests set lower limits. */
  readonly limits?: LinkLimits;
}

export interface LinkLimits {
  /** Raft messages that may wait for the network, per node and lane. */
  readonly queuedRaftBytes?: number;
  /** Requests to a node that may be unanswered. */
  readonly unansweredBytes?: number;
  readonly strangers?: Partial<StrangerLimits>;
}

export type LinkStatistics = Readonly<Record<LaneName, LaneStatistics>>;
