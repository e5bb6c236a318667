// The changes of shards and nodes, each as the question that precedes it.
import type { ClusterNode, Shard } from "../../../../client/index";
import type { Question } from "../../app/session";
import { bytes, counted } from "../../model/index";
import { Field } from "../../parts/index";
import { SLOTS } from "./ring";

const MOST_SUGGESTIONS = 50;

export function split({ id }: Shard): Question {
  return {
    title: `Split shard ${id}?`,
    text: "A new shard takes half of its keys. Clients go on meanwhile, and you can roll the job back.",
    verb: "Split",
    fields: (
      <>
        <Field label="Name of the new shard" name="name" placeholder="Optional" />
        <Field
          label="Split at slot"
          name="slot"
          type="number"
          min={0}
          max={SLOTS - 1}
          placeholder="Optional"
          hint="The new shard takes the slots from this one on, instead of half."
        />
      </>
    ),
    async act(manager, answers) {
      const [name, slot] = [answers.text("name"), answers.text("slot")];
      const job = await manager.splitShard({
        source_shard_id: id,
        target_shards: [name === "" ? {} : { name }],
        ...(slot !== "" && { split_point: Number(slot) }),
      });
      return `Job ${job.id} splits shard ${id}.`;
    },
  };
}

export function merge({ id }: Shard, shards: readonly Shard[]): Question {
  const smallest = shards
    .filter((other) => other.id !== id)
    .sort((a, b) => a.bytes - b.bytes)
    .slice(0, MOST_SUGGESTIONS);
  const exception =
    id === "1" ? "" : " If the other one is shard 1, that one stays, because it stores the catalog.";
  return {
    title: `Merge shard ${id} with another?`,
    text: `Shard ${id} takes all keys of the other shard, which is then removed. Clients go on meanwhile.${exception}`,
    verb: "Merge",
    fields: (
      <>
        <Field
          label="Number of the other shard"
          name="other"
          required
          pattern="[1-9][0-9]*"
          inputMode="numeric"
          list="smallest-shards"
        />
        <datalist id="smallest-shards">
          {smallest.map((other) => (
            <option value={other.id} label={`${other.name}, ${bytes(other.bytes)}`} />
          ))}
        </datalist>
      </>
    ),
    async act(manager, answers) {
      const job = await manager.mergeShards({ source_shard_ids: [id, answers.text("other")] });
      return `Job ${job.id} merges shards ${id} and ${answers.text("other")}.`;
    },
  };
}

export function promote({ id }: Shard, node: string): Question {
  return {
    title: `Let node ${node} lead shard ${id}?`,
    text: "Requests for this shard wait for a moment during the handover. The balancer may move the leader again later.",
    verb: "Promote",
    act: (manager) => manager.promoteReplica(id, node).then(() => `Node ${node} leads shard ${id}.`),
  };
}

export function switchWrites({ id, status }: Shard): Question {
  const locks = status === "active";
  return {
    title: locks ? `Make shard ${id} read-only?` : `Allow writes to shard ${id}?`,
    text: locks
      ? "Every write to its keys fails until you allow writes again."
      : "Clients can change its keys again.",
    verb: locks ? "Make read-only" : "Allow writes",
    isDangerous: locks,
    async act(manager) {
      await manager.setShardStatus(id, locks ? "readonly" : "active");
      return locks ? `Shard ${id} is read-only.` : `Shard ${id} takes writes.`;
    },
  };
}

export function switchDrain({ id, drain, replicas }: ClusterNode): Question {
  if (drain !== "none") {
    return {
      title: `Use node ${id} again?`,
      text: "The balancer may place copies and leaders on it again.",
      verb: "Undrain",
      act: (manager) => manager.undrainNode(id).then(() => `Node ${id} takes copies again.`),
    };
  }
  return {
    title: `Drain node ${id}?`,
    text: `It holds ${counted(replicas, "shard")}. Each copy is rebuilt on another node before this one loses it. Then you can remove the node.`,
    verb: "Drain",
    isDangerous: true,
    act: (manager) => manager.drainNode(id).then(() => `Node ${id} is being drained.`),
  };
}
