// The settings of the balancer: whether it is on, which nodes to drain, and the zone for leaders. All this is one row of group 1.
import { Layout } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import type { Needs } from "../cluster-scope";
import { GroupRow } from "../group-rows";
import { eventually } from "../membership/membership-change";

/** `unset`: the cluster was upgraded, and nobody has decided. Then the nodes spread their leaders by themselves. */
const MODES = ["unset", "on", "off"] as const;

export interface Settings {
  readonly mode: (typeof MODES)[number];
  /** Whether the copies of lost nodes are rebuilt. Absent if that follows the mode. */
  readonly repairs?: "on" | "off";
  /** The zone to which the leaders are pinned. Absent if there is none. */
  readonly leaderZone?: string;
  /** With its incarnation, so that a new node with the same id is not drained. */
  readonly draining: readonly { readonly node: number; readonly incarnation: number }[];
}

export interface BalancerSettingsOptions extends Needs<"evaluator" | "scheduler"> {
  readonly storage: Pick<Storage, "get">;
}

const { varint } = Layout;
const FIELDS = Layout.of({
  modes: varint,
  draining: Layout.of({ node: varint, incarnation: varint }).list(),
}).as<Settings>(
  ({ mode, repairs, draining }) => ({
    modes: MODES.indexOf(mode) + MODES.length * MODES.indexOf(repairs ?? "unset"),
    draining,
  }),
  ({ modes, draining }) => {
    const [mode, repairs] = [MODES[modes % MODES.length]!, MODES[Math.floor(modes / MODES.length)]];
    return repairs && { mode, draining, ...(repairs !== "unset" && { repairs }) };
  },
);
/** Format 2 begins with the zone. Without a zone, the row has format 1. */
const FORMATS = Layout.of({ format: Layout.u8.choice([1, 2], 1) }).andIf(({ format }) => format === 2, {
  leaderZone: Layout.utf8(Layout.u8),
});
const ROW = FORMATS.and({ fields: FIELDS }).as<Settings>(
  (fields) => ({
    format: fields.leaderZone === undefined ? 1 : 2,
    leaderZone: fields.leaderZone ?? "",
    fields,
  }),
  ({ leaderZone, fields }) => (leaderZone === undefined ? fields : { ...fields, leaderZone }),
);
export const BALANCER_ROW = new GroupRow(metaKey(MetaField.balancer), ROW, "The balancer's settings");
const APPLY_TIMEOUT_MS = 5000;

export class BalancerSettings {
  private latestChange: Promise<boolean> = Promise.resolve(true);
  private isStopped = false;

  constructor(private readonly options: BalancerSettingsOptions) {}

  read(): Settings {
    return BALANCER_ROW.read(this.options.storage) ?? { mode: "unset", draining: [] };
  }

  /** On the leader of group 1. Changes follow one another. Resolves with true once `read` shows the change. */
  change(make: (settings: Settings) => Settings): Promise<boolean> {
    const { evaluator, scheduler } = this.options;
    this.latestChange = this.latestChange.then(async () => {
      if (this.isStopped || !evaluator.available) return false;
      const wanted = make(this.read());
      if (!(await BALANCER_ROW.write(evaluator, wanted))) return false;
      const isOver = (): boolean =>
        this.isStopped || BALANCER_ROW.encode(this.read()) === BALANCER_ROW.encode(wanted);
      return (await eventually(scheduler, APPLY_TIMEOUT_MS, isOver)) && !this.isStopped;
    });
    return this.latestChange;
  }

  /** From now on, changes leave the storage alone. */
  stop(): void {
    this.isStopped = true;
  }
}
