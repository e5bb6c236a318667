// What operators have told the balancer: whether it is on, and which nodes to drain. Both are one row of group 1.
import { BasaltError } from "../../base/index";
import type { ByteString, Scheduler } from "../../base/index";
import { writeRow } from "../../kv/index";
import type { Evaluator } from "../../kv/index";
import { FIRST_GROUP } from "../../routing/index";
import { MetaField, metaKey } from "../../storage/index";
import type { Storage } from "../../storage/index";
import { eventually } from "../membership/membership-change";
import { packNumbers, unpackNumbers } from "../number-rows";

/** `unset`: the cluster was upgraded, and nobody has decided. Then the nodes spread their leaders as older releases do. */
const MODES = ["unset", "on", "off"] as const;

export interface Settings {
  readonly mode: (typeof MODES)[number];
  /** Whether the copies of lost nodes are rebuilt. Absent if that follows the mode. */
  readonly repairs?: "on" | "off";
  /** With its incarnation, so that a new node with the same id is not drained. */
  readonly draining: readonly { readonly node: number; readonly incarnation: number }[];
}

export interface BalancerSettingsOptions {
  readonly storage: Pick<Storage, "get">;
  /** That of group 1. */
  readonly evaluator: Evaluator;
  readonly scheduler: Scheduler;
}

const KEY = metaKey(MetaField.balancer);
const FORMAT = 1;
const APPLY_TIMEOUT_MS = 5000;

export class BalancerSettings {
  private latestChange: Promise<boolean> = Promise.resolve(true);
  private isStopped = false;

  constructor(private readonly options: BalancerSettingsOptions) {}

  read(): Settings {
    const { row } = this;
    return row === undefined ? { mode: "unset", draining: [] } : decodeSettings(row);
  }

  /** On the leader of group 1. Changes follow one another. Resolves with true once `read` shows the change. */
  change(make: (settings: Settings) => Settings): Promise<boolean> {
    const { evaluator, scheduler } = this.options;
    return (this.latestChange = this.latestChange.then(async () => {
      if (this.isStopped || !evaluator.available) return false;
      const row = encodeSettings(make(this.read()));
      if (!(await writeRow(evaluator, KEY, row))) return false;
      return (
        (await eventually(scheduler, APPLY_TIMEOUT_MS, () => this.isStopped || this.row === row)) &&
        !this.isStopped
      );
    }));
  }

  /** From now on, changes leave the storage alone. */
  stop(): void {
    this.isStopped = true;
  }

  private get row(): ByteString | undefined {
    const row = this.options.storage.get(FIRST_GROUP, KEY, "anywhere");
    return typeof row === "string" ? row : undefined;
  }
}

export function encodeSettings({ mode, repairs, draining }: Settings): ByteString {
  return packNumbers(FORMAT, [
    MODES.indexOf(mode) + MODES.length * MODES.indexOf(repairs ?? "unset"),
    ...draining.flatMap(({ node, incarnation }) => [node, incarnation]),
  ]);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeSettings(row: ByteString): Settings {
  const [number = -1, ...pairs] = unpackNumbers(FORMAT, row) ?? [];
  const [mode, repairs] = [MODES[number % MODES.length], MODES[Math.floor(number / MODES.length)]];
  if (mode === undefined || repairs === undefined || pairs.length % 2 !== 0) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The balancer's settings cannot be decoded. Restore this node from another copy.",
    );
  }
  const draining = pairs.flatMap((node, at) => (at % 2 === 0 ? [{ node, incarnation: pairs[at + 1]! }] : []));
  return { mode, draining, ...(repairs !== "unset" && { repairs }) };
}
