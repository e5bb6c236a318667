// What the balancer does, and what it is waiting for.
import type { JSX } from "preact";
import type { Balancer } from "../../../client/index";
import { usePolled } from "../../app/cluster";
import { useSession } from "../../app/session";
import { capitalized, named } from "../../model/format";
import type { Tone } from "../../model/tones";
import { Ago, Card, Pending, Status, Trouble } from "../../parts/marks";

const MOST_STEPS = 5;

export function BalancerCard(): JSX.Element {
  const { manager, may, ask } = useSession();
  const { value: balancer, error } = usePolled((manager, options) => manager.balancer(options));
  if (balancer === undefined)
    return (
      <Card title="Balancer">
        <Pending error={error} />
      </Card>
    );
  const word = balancer.enabled ? "off" : "on";
  const toggle = (): void =>
    ask({
      title: `Turn the balancer ${word}?`,
      text: balancer.enabled
        ? "Nothing is repaired or evened out while it is off. Drains, and changes that have begun, go on."
        : "It rebuilds lost copies, evens out the nodes, and splits large shards.",
      verb: `Turn ${word}`,
      isDangerous: balancer.enabled,
      act: () => manager.setBalancer(!balancer.enabled).then(() => `The balancer is ${word}.`),
    });
  const [tone, sentence] = stateOf(balancer);
  const steps = balancer.latest_steps.toSorted((a, b) => b.time.localeCompare(a.time)).slice(0, MOST_STEPS);
  return (
    <Card
      title="Balancer"
      tools={
        may.operate && (
          <button class="button small" onClick={toggle}>
            Turn {word}
          </button>
        )
      }
    >
      <Trouble errors={[error]} />
      <p class="card-body">
        <Status tone={tone}>{sentence}</Status>
      </p>
      <ul class="events">
        {balancer.waiting_for.map(({ reason, shards }) => (
          <li>
            <span class="tag warn">Waiting</span>
            <p>{capitalized(reason)}</p>
            <span class="soft">{shards.length > 0 && named("shard", shards)}</span>
          </li>
        ))}
        {steps.map(({ time, text }) => (
          <li>
            <span class="tag quiet">Step</span>
            <p>{capitalized(text)}</p>
            <Ago time={time} />
          </li>
        ))}
      </ul>
    </Card>
  );
}

function stateOf({ enabled, has_job, changing_shards: changing, waiting_for }: Balancer): [Tone, string] {
  if (!enabled) return ["warn", "Off. Lost copies are not rebuilt."];
  if (changing.length > 0) return ["busy", `Moving copies of ${named("shard", changing)}.`];
  if (has_job) return ["busy", "Waiting for a job to end."];
  return [
    "good",
    waiting_for.length > 0 ? "On, and holding back for the reasons below." : "On, with nothing to do.",
  ];
}
