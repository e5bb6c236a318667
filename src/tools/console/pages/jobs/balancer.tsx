// What the balancer does, what it is waiting for, and why the leaders are where they are.
import type { JSX } from "preact";
import type { Balancer } from "../../../../client/index";
import { usePolled } from "../../app/cluster";
import { useSession } from "../../app/session";
import type { Question } from "../../app/session";
import { capitalized, named } from "../../model/index";
import type { Tone } from "../../model/index";
import { Ago, AskButton, Card, EventRow, statusOf } from "../../parts/index";

const MOST_STEPS = 5;

export function BalancerCard(): JSX.Element {
  const { may } = useSession();
  const loaded = usePolled((manager, options) => manager.balancer(options));
  const balancer = loaded.value;
  if (balancer === undefined) return <Card title="Balancer" loaded={loaded} />;
  const word = balancer.enabled ? "off" : "on";
  const toggle = (): Question => ({
    title: `Turn the balancer ${word}?`,
    text: balancer.enabled
      ? "Nothing is repaired or evened out while it is off. Drains, and changes that have begun, go on."
      : "It rebuilds lost copies, evens out the nodes, and splits large shards.",
    verb: `Turn ${word}`,
    isDangerous: balancer.enabled,
    act: (manager) => manager.setBalancer(!balancer.enabled).then(() => `The balancer is ${word}.`),
  });
  const steps = balancer.latest_steps.toSorted((a, b) => b.time.localeCompare(a.time)).slice(0, MOST_STEPS);
  const tools = may.operate && <AskButton verb={`Turn ${word}`} ask={toggle} />;
  return (
    <Card title="Balancer" tools={tools} loaded={loaded}>
      <p class="card-body">{statusOf(stateOf(balancer))}</p>
      <ul class="events">
        {balancer.waiting_for.map(({ reason, shards }) => (
          <EventRow tone="warn" tag="Waiting" text={capitalized(reason)}>
            <span class="soft">{shards.length > 0 && named("shard", shards)}</span>
          </EventRow>
        ))}
        {balancer.leader_zone !== null && (
          <EventRow tone="quiet" tag="Pin" text={`The leaders are pinned to zone ${balancer.leader_zone}`} />
        )}
        {balancer.leaders.map(({ reason, shards }) => (
          <EventRow tone="quiet" tag="Leaders" text={capitalized(reason)}>
            <span class="soft">{named("shard", shards)}</span>
          </EventRow>
        ))}
        {steps.map(({ time, text }) => (
          <EventRow tone="quiet" tag="Step" text={capitalized(text)}>
            <Ago time={time} />
          </EventRow>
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
