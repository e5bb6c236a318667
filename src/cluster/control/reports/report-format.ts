// The message in which a node reports on itself and on the groups that it leads. README.md in this folder has the layout.
import { Layout } from "../../../base/primitives/index";
import type { ByteReader, ByteString, LaidOut } from "../../../base/primitives/index";
import type { Trouble } from "../health/troubles";

const KIND = 0x18;
const { varint } = Layout;

/** A replica, as the leader of its group sees it. */
const REPLICA = Layout.of({ node: varint }).andBits(varint, { isVoter: 1, isAnswering: 2 }).and({
  /** The age of the oldest committed entry that the replica lacks. Less than a second counts as 0. */
  lagMs: varint,
});

const LED_GROUP = Layout.of({
  group: varint,
  term: varint,
  /** An estimate of the space that one replica takes on the disk. */
  bytes: varint,
  /** The group's load: rows that its leader has read or written. */
  rowsPerSecond: varint,
  /** For how long the group had no leader before this term. 0 after a handover, and in the first term. */
  leaderlessMs: varint,
  /** The leader's own replica is among them. */
  replicas: REPLICA.list(varint),
});
export type LedGroup = LaidOut<typeof LED_GROUP>;

/** The requests of a node's own clients. */
const ARRIVALS = Layout.of({
  perSecond: varint,
  /** Those that have reached into several groups. */
  spanningPerSecond: varint,
  /** Those whose clients know the shards. */
  routedPerSecond: varint,
  /** The average of the groups with requests for which the list has no room. */
  unlistedPerSecond: varint,
  groups: Layout.of({ group: varint, perSecond: varint }).list(varint),
});
export type ReportedArrivals = LaidOut<typeof ARRIVALS>;

/** How long a node's disk takes at present, rounded up. */
const DISK_DELAYS = Layout.of({
  /** For a probe, which is the same on every node. */
  probeMs: varint,
  /** For its longest operation, also one that has not ended. */
  longestMs: varint,
});
export type DiskDelays = LaidOut<typeof DISK_DELAYS>;

const SENDER = Layout.of({
  /** "" if the node has none. */
  zone: Layout.utf8(Layout.u8),
  node: varint,
});
const BEGINNING = SENDER.format(KIND, 1);
const GROUPS = LED_GROUP.list(varint);

const reportWith = (groups: typeof GROUPS) =>
  SENDER.andBits(varint, {
    /** Less than `min-free-disk` is free. */
    isShort: 1,
    /** The node is about to stop, so it takes no leadership. */
    isStopping: 2,
    hasRouter: 4,
    hasTroubles: 8,
    hasArrivals: 16,
    hasDelays: 32,
    hasMaps: 64,
    /** Its code is compiled for leading (server/process/rehearsal). */
    hasRehearsed: 128,
  })
    .and({
      /** Both are 0 if the disk is not measured. */
      diskBytes: varint,
      freeBytes: varint,
      /** The share of the time in which the JavaScript thread has worked. */
      busyPercent: varint,
      /** The idle cores of its machine. */
      spareCores: varint,
      /** The share of its Redis commands that may have keys in several shards. */
      multiKeyPercent: varint,
      uptimeSeconds: varint,
      groups,
    })
    .andIf(({ hasRouter }) => hasRouter, { routerPort: varint })
    .andIf(({ hasTroubles }) => hasTroubles, {
      troubles: Layout.of<Trouble>({ kind: varint, value: varint }).list(varint),
    })
    .andIf(({ hasArrivals }) => hasArrivals, { arrivals: ARRIVALS })
    .andIf(({ hasDelays }) => hasDelays, { delays: DISK_DELAYS })
    .andIf(({ hasMaps }) => hasMaps, {
      /** How often the node has told a client the leader of each slot, since it started. */
      mapsShown: varint,
    })
    .format(KIND, 1);
const REPORT = reportWith(GROUPS);
export type ReportLayout = typeof REPORT;

/** For the reports of one node. While its groups stay the same, they are not encoded or decoded again, and remain the same array. */
export function cachingReportLayout(): ReportLayout {
  let last = { groups: [] as readonly LedGroup[], bytes: GROUPS.encode([]) };
  const encode = (groups: readonly LedGroup[]): ByteString => {
    if (groups !== last.groups) last = { groups, bytes: GROUPS.encode(groups) };
    return last.bytes;
  };
  const read = (reader: ByteReader): readonly LedGroup[] => {
    const message = reader.bytes as Buffer;
    const start = message.length - reader.remaining;
    if (message.toString("latin1", start, start + last.bytes.length) === last.bytes) {
      reader.skip(last.bytes.length);
      return last.groups;
    }
    const groups = GROUPS.read(reader);
    if (!reader.failed)
      last = { groups, bytes: message.toString("latin1", start, message.length - reader.remaining) };
    return groups;
  };
  return reportWith(new Layout(encode, read));
}

export function senderOfReport(message: Buffer): number | undefined {
  return BEGINNING.ofMessage(message)?.node;
}

/** `routerPort` is absent or 0 if that port is closed. `troubles` are absent or empty if there are none. So are the later fields. */
export type NodeReport = Omit<
  LaidOut<typeof REPORT>,
  "hasRouter" | "hasTroubles" | "hasArrivals" | "hasDelays" | "hasMaps"
>;

export function encodeReport(report: NodeReport, layout = REPORT): Buffer {
  const { routerPort = 0, troubles = [] } = report;
  return layout.toMessage({
    hasRouter: routerPort > 0,
    hasTroubles: troubles.length > 0,
    hasArrivals: report.arrivals !== undefined,
    hasDelays: report.delays !== undefined,
    hasMaps: (report.mapsShown ?? 0) > 0,
    ...report,
  });
}

export function isReport(message: Buffer): boolean {
  return message[0] === KIND;
}

/** Returns undefined if the message is cut short or has a later format. Bytes after the last field are skipped. */
export function decodeReport(message: Buffer, layout = REPORT): NodeReport | undefined {
  const decoded = layout.ofMessage(message);
  if (decoded === undefined) return undefined;
  const {
    hasRouter: _router,
    hasTroubles: _troubles,
    hasArrivals: _arrivals,
    hasDelays: _delays,
    hasMaps: _maps,
    ...report
  } = decoded;
  return report;
}
