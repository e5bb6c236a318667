// One shard: its keys, its copies, and which of them leads.
import type { JSX } from "preact";
import type { KeyRange, Shard, ShardMember } from "../../../../client/index";
import { useSession } from "../../app/session";
import {
  bytes,
  capitalized,
  compact,
  duration,
  shown,
  stateOfHealth,
  whole,
  withoutCutCharacter,
} from "../../model/index";
import { AskButton, Dialog, Facts, NodeLink, Table, statusOf } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { promote, switchWrites } from "./changes";

const MOST_RANGES = 8;

export function ShardDetails({ shard }: { shard: Shard }): JSX.Element {
  const { may } = useSession();
  const { id, leader } = shard;
  const close = (): void => location.replace("#/shards");
  const columns: TableColumn<ShardMember>[] = [
    { title: "Copy", cell: ({ node }) => <NodeLink id={node} /> },
    {
      title: "Role",
      cell: ({ node, voter }) => (node === leader ? "Leader" : voter ? "Follower" : "Learner"),
    },
    { title: "State", cell: ({ up }) => statusOf(up ? ["good", "Up"] : ["bad", "Not answering"]) },
    { title: "Lag", kind: "number", cell: lagOfCopy },
  ];
  const actions = ({ node, up, voter }: ShardMember): JSX.Element | false => {
    const mayLead = may.operate && up && voter && node !== leader;
    return mayLead && <AskButton verb="Promote" of={`node ${node}`} ask={() => promote(shard, node)} />;
  };
  const switchVerb = shard.status === "active" ? "Make read-only" : "Allow writes";
  return (
    <Dialog title={`Shard ${id}${hasOwnName(shard) ? ` · ${shard.name}` : ""}`} isWide close={close}>
      <Facts
        facts={{
          Health: statusOf(stateOfHealth(shard.health)),
          Writes: shard.status === "active" ? "Allowed" : "Refused",
          "Keys, about": compact(shard.keys),
          Size: bytes(shard.bytes),
          "Rows per second": compact(shard.load),
        }}
      />
      {shard.health !== "healthy" && <p>{capitalized(shard.health_reason)}</p>}
      <div>
        <Table
          keyOf={({ node }) => node}
          rows={shard.members}
          pageSize={7}
          columns={columns}
          actions={actions}
        />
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
        {may.operate && <AskButton verb={switchVerb} size="large" ask={() => switchWrites(shard)} />}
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

/** Without a leader, nobody knows the lag of a silent copy. */
export function lagOfCopy({ lag_ms, up }: ShardMember): JSX.Element {
  return up || lag_ms > 0 ? lagText(lag_ms) : <span class="soft">–</span>;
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
