// Clients that wait for data without a limit, each for a key of its own. Other clients add data to these keys now and then, while
// nodes fail and leaders change. At the end, nobody may be left waiting beside a key that has data.
import { assert } from "../../../../src/base/primitives/index";
import { Actor } from "../simulated-cluster";
import { AWAITED_KEYS } from "./awaited-keys";
import type { AwaitedKey } from "./awaited-keys";
import type { ClusterLink } from "./cluster-link";

const LOOK_MS = 200;
const PUSH_MS = 2500;
const DATABASE = 0;

export class PatientClients extends Actor {
  readonly figures = { "waits that got data": 0 };
  private readonly links = new Map<AwaitedKey, ClusterLink>();
  /** The last reply with data for each client. */
  private readonly seen = new Map<AwaitedKey, string>();
  private readonly pushes: ClusterLink[] = [];

  start(): void {
    for (const key of AWAITED_KEYS) {
      this.wait(key);
      this.pushLater(key);
    }
  }

  /** Whether all pushes are answered. The waits may go on. */
  get hasEnded(): boolean {
    return this.pushes.every((link) => link.outstanding === 0 || link.isAbandoned);
  }

  /** The keys for which somebody waits. */
  private get awaited(): AwaitedKey[] {
    return [...this.links].flatMap(([key, link]) => (isWaiting(link) ? [key] : []));
  }

  /** Looks after the client of this key: it waits again after an answer, and connects again if it has lost its node. */
  private wait(key: AwaitedKey): void {
    const link = this.links.get(key);
    if (link !== undefined && link.outstanding === 0 && !link.isAbandoned) {
      const reply = link.operations.at(-1)?.reply;
      // Any other reply means that the key or its consumer group is gone.
      if (reply?.startsWith("[") === true) {
        this.figures["waits that got data"]++;
        this.seen.set(key, reply);
      }
      link.abandon();
    }
    if (!this.isCalm && !isWaiting(link)) {
      const asked = this.ask(key.wait(this.seen.get(key)));
      if (asked !== undefined) this.links.set(key, asked);
    }
    this.world.agenda.after(LOOK_MS, () => this.wait(key));
  }

  private pushLater(key: AwaitedKey): void {
    this.world.agenda.after(PUSH_MS * (0.2 + 1.6 * this.random.fraction()), () => {
      if (this.isCalm) return;
      this.push(key);
      this.pushLater(key);
    });
  }

  private push(key: AwaitedKey): void {
    const link = this.ask([key.push(this.world.clients.newValue())]);
    if (link !== undefined) this.pushes.push(link);
  }

  /** Clients may still wait for keys that have no data. Each gets some now. */
  async audit(): Promise<void> {
    const { world } = this;
    for (const key of this.awaited) {
      const link = this.ask([key.look(this.seen.get(key))])!;
      await world.runUntil("a look at an awaited key is answered", () => link.outstanding === 0);
      const { reply } = link.operations[0]!;
      assert(reply === key.nothing, `a client waits for ${key.key}, which has data: ${reply}`);
      this.push(key);
    }
    await world.runUntil("waiting clients get their data", () => this.awaited.length === 0 && this.hasEnded);
  }

  /** Sends commands to some node. Returns undefined if that is not running. */
  private ask(commands: readonly (readonly string[])[]): ClusterLink | undefined {
    const { nodes, clients } = this.world;
    const { process, isCutFromClients } = this.random.pick(nodes);
    if (process === undefined || process.failure !== undefined || isCutFromClients) return undefined;
    return clients.ask(process.node, DATABASE, commands);
  }
}

function isWaiting(link: ClusterLink | undefined): boolean {
  assert(link === undefined || link.operations.length > 0, "a patient client has sent its command");
  return link !== undefined && !link.isAbandoned && link.outstanding > 0;
}
