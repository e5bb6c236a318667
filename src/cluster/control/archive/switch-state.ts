// The row of group 1 that decides whether this cluster or a standby is the primary. README.md explains the protocol.
//
//   serving ──▶ stopped, attempt n ──▶ handed over to a ticket
//      ▲──── cancel ────┘                       │
//      ▲──────────────── forced cancel ─────────┘
//
// The window repeats the ticket as its `successor`. A standby of a silent cluster writes its ticket there itself, and the row then follows.
import { readWindow } from "../../../storage/archive-files/index";
import type { OpenArchive } from "../../../storage/archive-files/index";
import { BasaltError, Layout } from "../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../base/primitives/index";
import {
  ALL_READ_ONLY,
  READ_ONLY_ROW,
  decodeReadOnly,
  encodeReadOnly,
  notReady,
} from "../../../database/kv/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import type { Needs } from "../cluster-scope";
import { GroupRow } from "../group-rows";
import type { Tenure } from "../moves/tenure";
import { SETTING_ROW, unmarkedArchivesOf } from "./archive-rows";
import type { ArchiveSetting } from "./archive-rows";

const SWITCH = Layout.of({
  phase: Layout.u8.choice(["serving", "stopped", "handedOver"] as const),
  /** The timestamp of the last stop. */
  attempt: Layout.u48,
  /** A copy of the data that begins another cluster is not bound by the row. */
  cluster: Layout.text(Layout.u16),
  /** The ticket of the last handover. It stays after a forced cancel, so that the window's copy of it is known to be void. */
  successor: Layout.text(Layout.u8),
});
export type SwitchRow = LaidOut<typeof SWITCH>;
export const SWITCH_ROW = new GroupRow(
  metaKey(MetaField.plannedSwitch),
  SWITCH.format(1),
  "The state of a switch",
);

/** Writes can also be stopped while the phase is `serving`: by a switch of level 6, whose outcome the cluster does not learn. */
export interface Switch extends Omit<SwitchRow, "cluster"> {
  readonly isClosed: boolean;
}

export interface SwitchStateOptions extends Needs<"storage" | "readOnly" | "logger"> {
  readonly clusterId: () => string;
}

const NO_SWITCH = { phase: "serving", attempt: 0, successor: "" } as const;
/** A start waits this long for the store. After that, the window's keeper finds a successor. */
const START_WAIT_MS = 3000;
/** By then, a leader has stopped the writes for good. */
const START_HOLD_MS = 30_000;

export class SwitchState {
  constructor(private readonly options: SwitchStateOptions) {}

  /** As this node has applied it. */
  get applied(): Omit<Switch, "isClosed"> {
    return this.ownOf(SWITCH_ROW.read(this.options.storage));
  }

  /** `decide` gets the latest state, and returns the next one, or undefined to leave it. Resolves when this node has applied the result. */
  async change(tenure: Tenure, decide: (before: Switch) => Switch | undefined): Promise<Switch> {
    const { readOnly, clusterId } = this.options;
    const { evaluator } = tenure;
    const result = await tenure.evaluate((session) => {
      const row = session.get(SWITCH_ROW.key);
      const list = session.get(READ_ONLY_ROW);
      if (row === notReady || list === notReady) return notReady;
      const { phase, attempt, successor } = this.ownOf(row === null ? undefined : SWITCH_ROW.decode(row));
      const before = { phase, attempt, successor, isClosed: decodeReadOnly(list).includes(ALL_READ_ONLY) };
      const after = decide(before);
      if (after === undefined) return before;
      session.put(SWITCH_ROW.key, SWITCH_ROW.encode({ ...after, cluster: clusterId() }));
      if (after.isClosed !== before.isClosed) session.put(READ_ONLY_ROW, withWrites(list, !after.isClosed));
      return after;
    });
    const index = evaluator.committedIndex;
    await tenure.wait((resume) => void evaluator.views.whenApplied(index, resume));
    readOnly.refresh();
    return result;
  }

  /** The keeper calls this with the successor of each window that it reads. */
  async hear(successor: string | undefined, tenure: Tenure): Promise<void> {
    if (successor === undefined || successor === this.applied.successor) return;
    await this.change(tenure, (before) =>
      before.successor === successor
        ? undefined
        : { ...before, phase: "handedOver", successor, isClosed: true },
    );
    this.options.logger.error(
      { advice: "Stop this cluster." },
      "a standby has become the primary, so this cluster takes no writes",
    );
  }

  /** The successor for the next write of a window that has this one. */
  successorAfter(stored: string | undefined): string | undefined {
    const { phase, successor } = this.applied;
    if (stored !== undefined && stored !== successor) return stored;
    return phase === "handedOver" ? successor : undefined;
  }

  /** Whether the row has come with a checkpoint of another cluster, and keeps its writes stopped. */
  get isForeign(): boolean {
    const row = SWITCH_ROW.read(this.options.storage);
    return row !== undefined && row.phase !== "serving" && row.cluster !== this.options.clusterId();
  }

  private ownOf(row: SwitchRow | undefined): Omit<Switch, "isClosed"> {
    return row?.cluster === this.options.clusterId() ? row : NO_SWITCH;
  }
}

function withWrites(list: ByteString | null, areAllowed: boolean): ByteString {
  const others = decodeReadOnly(list).filter((group) => group !== ALL_READ_ONLY);
  return encodeReadOnly(areAllowed ? others : [...others, ALL_READ_ONLY]);
}

/** The rows with which a copy of the data takes writes, whatever a switch has done to the original. */
export function reopeningRows(storage: Pick<Storage, "get">): readonly (readonly [ByteString, ByteString])[] {
  const list = storage.get(FIRST_GROUP, READ_ONLY_ROW, "anywhere");
  return typeof list === "string" ? [[READ_ONLY_ROW, withWrites(list, true)]] : [];
}

export interface StartingNode extends Needs<"storage" | "readOnly" | "scheduler" | "logger"> {
  readonly clusterId: string;
  readonly openArchive: OpenArchive;
}

/** A standby may have been promoted while this node was down, or its directory may be from before a switch. Call this before clients connect. */
export async function holdWritesIfReplaced(node: StartingNode): Promise<void> {
  const settings = [SETTING_ROW.read(node.storage), ...unmarkedArchivesOf(node.storage)];
  await Promise.all(settings.map((setting) => holdIfSucceeded(node, setting)));
}

async function holdIfSucceeded(node: StartingNode, setting: ArchiveSetting | undefined): Promise<void> {
  const { storage, readOnly, scheduler, logger, clusterId } = node;
  const known = SWITCH_ROW.read(storage)?.successor;
  if (setting?.cluster !== clusterId || readOnly.isAll) return;
  try {
    const files = await node.openArchive(setting);
    let cancel: () => void;
    const silence = new Promise<undefined>((resolve) => {
      cancel = scheduler.after(START_WAIT_MS, () => resolve(undefined));
    });
    const stored = await Promise.race([readWindow(files), silence]).finally(() => {
      cancel();
      files.close();
    });
    const { successor = known, cluster } = stored?.window ?? {};
    if (successor !== known && cluster === clusterId)
      scheduler.after(START_HOLD_MS, readOnly.hold([ALL_READ_ONLY]));
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    logger.warn(
      { problem: error.message },
      "this node starts without knowing whether a standby has been promoted",
    );
  }
}
