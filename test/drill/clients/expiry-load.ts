// Clients whose keys expire. By the test's own clock, no key may vanish long before its time, and none may outlive it for long.
import type { SeededRandom } from "../../../src/base/primitives/index";
import { pause } from "../../support/cluster/deadlines";
import { CommandOutcomes } from "../../support/cluster/load/command-outcomes";
import type { Outcome } from "../../support/cluster/load/command-outcomes";
import { RoamingClients } from "../../support/cluster/load/roaming-clients";
import type { Visit } from "../../support/cluster/load/roaming-clients";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

interface ExpiringKey {
  readonly name: string;
  /** The key expires between these two times. */
  readonly earliestMs: number;
  readonly latestMs: number;
}

const LIVES_MS = [1000, 20_000, 24 * 3600_000];
/** The clocks of leaders may differ a little. */
const SLACK_MS = 3000;
const PACE_MS = 50;
const RECENT_KEYS = 500;

export class ExpiryLoad {
  readonly broken: string[] = [];
  successes = 0;
  private readonly keys: ExpiringKey[] = [];
  readonly outcomes = new CommandOutcomes();
  private clients: RoamingClients | undefined;
  private lastKey = 0;
  private readonly wallOffsetMs = Date.now() - performance.now();
  /** A step of this machine's wall clock, as after a pause of a virtual machine, reaches all nodes. They rightly follow it. */
  private steppedMs = 0;

  constructor(
    private readonly cluster: ProcessCluster,
    private readonly random: SeededRandom,
  ) {}

  start(): Promise<void> {
    this.clients = new RoamingClients(this.cluster, 2, this.random, (visit) => this.act(visit));
    return Promise.resolve();
  }

  async stop(): Promise<void> {
    await this.clients?.stop();
  }

  /** Reads all keys once more. */
  async check(): Promise<void> {
    const connection = await this.cluster.connect(await this.cluster.leader());
    for (const key of this.keys) {
      if ((await this.read(connection, key)) !== "answered") this.broken.push(`${key.name} cannot be read`);
    }
    await connection.close();
  }

  private async act({ connection, random }: Visit): Promise<Outcome["kind"]> {
    await pause(PACE_MS);
    const { keys } = this;
    if (keys.length > 0 && random.chance(0.7))
      return this.read(connection, keys.at(-1 - random.below(Math.min(keys.length, RECENT_KEYS)))!);
    const [name, lifeMs, sentMs] = [`expiring:${++this.lastKey}`, random.pick(LIVES_MS), performance.now()];
    const { kind } = await this.outcomes.of(connection.send("SET", name, "value", "PX", lifeMs));
    if (kind !== "answered") return kind;
    keys.push({
      name,
      earliestMs: sentMs + lifeMs - SLACK_MS,
      latestMs: performance.now() + lifeMs + SLACK_MS,
    });
    this.successes++;
    return kind;
  }

  private async read(
    connection: Visit["connection"],
    { name, earliestMs, latestMs }: ExpiringKey,
  ): Promise<Outcome["kind"]> {
    const sentMs = performance.now();
    const outcome = await this.outcomes.of(connection.send("PTTL", name));
    if (outcome.kind !== "answered") return outcome.kind;
    const leftMs = Number(outcome.reply);
    this.steppedMs = Math.max(this.steppedMs, Math.abs(Date.now() - performance.now() - this.wallOffsetMs));
    const earlyMs = Math.round(earliestMs - this.steppedMs - performance.now() - Math.max(leftMs, 0));
    if (earlyMs > 0) this.broken.push(`${name} ends ${earlyMs} ms too early: PTTL is ${leftMs}`);
    if (leftMs === -1 || (leftMs >= 0 && sentMs + leftMs > latestMs + this.steppedMs))
      this.broken.push(`${name} lives too long: PTTL is ${leftMs}`);
    return outcome.kind;
  }
}
