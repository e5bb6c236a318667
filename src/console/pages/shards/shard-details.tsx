// One shard: its keys, its copies, and which of them leads.
import type { JSX } from "preact";
import type { KeyRange, Shard, ShardMember } from "../../../client/index";
import { useSession } from "../../app/session";
import { bytes, capitalized, compact, duration, whole, nodeName } from "../../model/format";
import { HEALTH_TONES } from "../../model/tones";
import { shown, withoutCutCharacter } from "../../model/values";
import { AskButton } from "../../parts/ask-button";
import { Dialog } from "../../parts/dialog";
import { Facts, Status } from "../../parts/marks";
import { Table } from "../../parts/table";
import type { TableColumn } from "../../parts/table";
import { promote, switchWrites } from "./changes";

const MOST_RANGES = 8;

export function ShardDetails({ shard }: { shard: Shard }): JSX.Element {
  const { manager, may, ask } = useSession();
  const { id, leader } = shard;
  const close = (): void => location.replace("#/shards");
  const columns: TableColumn<ShardMember>[] = [
    { title: "Copy", cell: ({ node }) => <strong>Node {nodeName(node)}</strong> },
    {
      title: "Role",
      cell: ({ node, voter }) => (node === leader ? "Leader" : voter ? "Follower" : "Learner"),
    },
    {
      title: "State",
      cell: ({ up }) => <Status tone={up ? "good" : "bad"}>{up ? "Up" : "Not answering"}</Status>,
    },
    { title: "Lag", kind: "number", cell: ({ lag_ms }) => lagText(lag_ms) },
    {
      title: "Actions",
      kind: "actions",
      cell: ({ node, up, voter }) =>
        may.operate &&
        up &&
        voter &&
        node !== leader && (
          <AskButton verb="Promote" of={`node ${node}`} ask={(manager) => promote(manager, shard, node)} />
        ),
    },
  ];
  return (
    <Dialog title={`Shard ${id}${hasOwnName(shard) ? ` · ${shard.name}` : ""}`} isWide close={close}>
      <Facts
        facts={{
          Health: <Status tone={HEALTH_TONES[shard.health]}>{capitalized(shard.health)}</Status>,
          Writes: shard.status === "active" ? "Allowed" : "Refused",
          "Keys, about": compact(shard.keys),
          Size: bytes(shard.bytes),
          "Rows per second": compact(shard.load),
        }}
      />
      {shard.health !== "healthy" && <p>{capitalized(shard.health_reason)}</p>}
      <div>
        <Table rows={shard.members} keyOf={({ node }) => node} pageSize={7} columns={columns} />
      </div>
      <Facts
        facts={{
          [`${whole(shard.slot_count)} slots`]: listed(shard.slots, ({ first, last }) =>
            first === last ? `${first}` : `${first}–${last}`,
          ),
          "Ordered keys": listed(shard.ranges, rangeText),
        }}
      />
      <footer>
        {may.operate && (
          <button class="button" onClick={() => ask(switchWrites(manager, shard))}>
            {shard.status === "active" ? "Make read-only" : "Allow writes"}
          </button>
        )}
        <button class="button" autofocus onClick={close}>
          Close
        </button>
      </footer>
    </Dialog>
  );
}

export function hasOwnName({ id, name }: Shard): boolean {
  return name !== "" && name !== `shard-${id}`;
}

/** The cluster measures no lag below a second. */
export function lagText(ms: number): JSX.Element {
  return ms === 0 ? <span class="soft">none</span> : <>{duration(ms)}</>;
}

function listed<Range>(ranges: readonly Range[], textOf: (range: Range) => string): JSX.Element {
  const rest = ranges.length > MOST_RANGES ? ` and ${whole(ranges.length - MOST_RANGES)} more ranges` : "";
  return (
    <span class="ranges">
      {ranges.slice(0, MOST_RANGES).map(textOf).join(", ") || "None"}
      {rest}
    </span>
  );
}

function rangeText({ start, end }: KeyRange): string {
  const quoted = (base64: string): string => `“${shown(withoutCutCharacter({ base64 }), 40)}”`;
  return (
    [start && `from ${quoted(start)}`, end && `before ${quoted(end)}`].filter(Boolean).join(" ") || "All"
  );
}
