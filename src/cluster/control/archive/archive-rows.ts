// The replicated state of continuous backup: its setting in group 1, and in each group how far the archive has its log.
import { Layout } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import type { LogHold } from "../../../raft/host/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { GroupRow } from "../group-rows";

const { u48, u64 } = Layout;
const TEXT = Layout.utf8(Layout.u16);

const SETTING = Layout.of({
  /** A copy of the data that begins another cluster must not write into this archive. */
  cluster: TEXT,
  /** A timestamp. It also tells this run from earlier ones. */
  startedMs: u48,
  keepMs: u48,
  /** For each group. */
  maxWaitingBytes: u64,
  target: TEXT,
  endpoint: TEXT,
  keyFile: TEXT,
});
export type ArchiveSetting = LaidOut<typeof SETTING>;
export const SETTING_ROW = new GroupRow(
  metaKey(MetaField.archive),
  SETTING.format(1),
  "The setting of the archive",
);
/** The setting of a stopped archive, until its window says so. */
export const UNMARKED_ROW = new GroupRow(
  `${SETTING_ROW.key}\x01`,
  SETTING.format(1),
  "The setting of a stopped archive",
);
/** Further such archives. Level 9 knows only the first. */
export const MORE_UNMARKED_ROW = new GroupRow(
  `${SETTING_ROW.key}\x02`,
  SETTING.list().format(1),
  "The settings of stopped archives",
);

export function unmarkedArchivesOf(storage: Pick<Storage, "get">): ArchiveSetting[] {
  const first = UNMARKED_ROW.read(storage);
  const all = first === undefined ? [] : [first, ...(MORE_UNMARKED_ROW.read(storage) ?? [])];
  // A stop notes its archive before it deletes the setting.
  return all.filter(({ startedMs }) => startedMs !== SETTING_ROW.read(storage)?.startedMs);
}

/** An archive that the cluster writes, or still has to mark as stopped. */
export function watchedArchiveOf(storage: Pick<Storage, "get">): ArchiveSetting | undefined {
  return SETTING_ROW.read(storage) ?? unmarkedArchivesOf(storage)[0];
}

/** A chain is a base and the segments that follow it without a hole. */
const CHAIN = Layout.of({
  format: Layout.u8,
  /** As in the setting. */
  startedMs: u48,
  /** The segments reach this entry. */
  lastIndex: u64,
  /** The first moment that the chain can restore; 0 while it lacks its base. */
  fromMs: u48,
  /** The time and size of the newest base, and the size of the segments with data since then. */
  baseMs: u48,
  baseBytes: u64,
  logBytes: u64,
}).andIf(({ format }) => format === 2, {
  /** Its name is the time at which it began. */
  history: u48,
  /** The last timestamp up to `lastIndex`; 0 if it is not known. */
  lastMs: u48,
});
export type Chain = Readonly<Required<Omit<LaidOut<typeof CHAIN>, "format">>>;
/** Format 1 is from cluster level 5. Its chain goes on in history 0. */
export const CHAIN_ROW = new GroupRow(
  metaKey(MetaField.archiveChain),
  CHAIN.as<Chain>(
    (chain) => ({ ...chain, format: 2 }),
    ({ format, ...fields }) =>
      format === 1 || format === 2 ? { history: 0, lastMs: 0, ...fields } : undefined,
  ),
  "The progress of the archive",
);

export function chainOf(
  storage: Pick<Storage, "get">,
  group: number,
  { startedMs }: ArchiveSetting,
): Chain | undefined {
  const chain = CHAIN_ROW.read(storage, group);
  return chain?.startedMs === startedMs ? chain : undefined;
}

/** Every replica keeps the entries that the archive lacks, because any of them may become the leader. */
export function archiveHoldOf(storage: Pick<Storage, "get">, group: number): LogHold | undefined {
  const setting = SETTING_ROW.read(storage);
  return (
    setting && { index: chainOf(storage, group, setting)?.lastIndex ?? 0, maxBytes: setting.maxWaitingBytes }
  );
}
