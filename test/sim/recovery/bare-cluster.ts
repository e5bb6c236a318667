// A simulated cluster without the permanent checks of Raft, which a recovery breaks on purpose. Its nodes use the real lanes, and find
// each other by addresses that can change.
import type { OpenArchive } from "../../../src/storage/archive-files/index";
import { BasaltError, SeededRandom } from "../../../src/base/primitives/index";
import type { Scheduler } from "../../../src/base/primitives/index";
import { OPERATIONS, clusterStart, perform, problemsOf } from "../../../src/cluster/control/index";
import type { AskNode } from "../../../src/cluster/control/index";
import type { Problem } from "../../../src/cluster/control/health/problems";
import type { ServerConfig } from "../../../src/base/config/index";
import type { LinksOptions } from "../../../src/server/assembly/cluster/links";
import { assembleNode } from "../../../src/server/assembly/index";
import type { NodeTuning } from "../../../src/server/assembly/index";
import { createLogger } from "../../../src/base/observability/index";
import type { Admission } from "../../../src/cluster/peers/connecting/admission";
import { NodeLinks } from "../../../src/cluster/peers/index";
import type { Introduction, IntroductionPurpose } from "../../../src/cluster/peers/index";
import { CHANNELS, Trunk } from "../../../src/cluster/peers/transport/trunk";
import type { Wires } from "../../../src/cluster/peers/transport/wires";
import { allProtocols } from "../../../src/server/protocol-wiring/index";
import type { Reply } from "../../../src/formats/resp/index";
import { serverConfigWith } from "../../support/server-config";
import { LoneMachine } from "../archives/lone-machine";
import { Agenda } from "../cluster/agenda";
import type { Running } from "../cluster/faults/fault";
import { FAIR_WEATHER, Network } from "../cluster/network";
import type { Weather } from "../cluster/network";
import type { ProcessLife } from "../cluster/nodes/process-life";
import { SimWire } from "../cluster/nodes/sim-wire";
import type { Stage } from "../cluster/simulated-cluster";
import { SIMULATED_PROCESS } from "../node-limits";
import { MemoryDisk } from "../storage/memory-disk";

export interface BareOptions {
  readonly seed?: number;
  /** For a second cluster in the same time. */
  readonly agenda?: Agenda;
  readonly nodes?: number;
  readonly config?: Partial<ServerConfig>;
  readonly tuning?: NodeTuning;
  readonly weather?: Weather;
  readonly archiveFor?: (life: Scheduler) => OpenArchive;
}

/** BASALT_TEST_LOG=1 shows the logs of the nodes. */
const LOGGER = createLogger(process.env["BASALT_TEST_LOG"] === undefined ? "silent" : "info");
const PORT = 7379;
const SILENCE_MS = 2000;
const LIMIT_MS = 90_000;
const LONGEST_MS = 3_600_000;
export const DISK_BYTES = 2 ** 40;

export function isShortage({ text }: Problem): boolean {
  return text.startsWith("the cluster has nodes for only");
}

export class Member extends LoneMachine {
  host: string;
  /** For the next start. */
  config: Partial<ServerConfig> = {};
  freeBytes = DISK_BYTES;
  isCutFromClients = false;
  certificates: "expiring" | "expired" | undefined;
  /** Why the last process has ended by itself. */
  exit: BasaltError | undefined;
  life: ProcessLife | undefined;
  process: Running | undefined;
  port: { readonly admission: Admission; readonly options: LinksOptions } | undefined;

  constructor(
    override readonly nodeId: number,
    private readonly cluster: BareCluster,
  ) {
    super(cluster.agenda, cluster.random.fork());
    this.host = `n${nodeId}`;
  }

  get address(): string {
    return `${this.host}:${PORT}`;
  }

  readonly crash = (kind: "kill" | "powerLoss"): void => this.end(kind);

  /** Unless it runs. */
  revive(): void {
    if (this.life !== undefined) return;
    this.disk.failing.clear();
    this.boot();
  }

  boot(): void {
    this.exit = undefined;
    this.cluster.agenda.begin(() =>
      this.serve().catch((error: unknown) => {
        if (!(error instanceof BasaltError)) throw error;
        const { life } = this;
        this.exit = error;
        this.cluster.agenda.after(0, () => void (this.life === life && this.end("kill")));
      }),
    );
  }

  /** Starts with an empty directory. */
  join(through: Member): void {
    this.disk = new MemoryDisk();
    this.config = { join: through.address };
    this.boot();
  }

  override end(kind: "kill" | "powerLoss"): void {
    super.end(kind);
    [this.life, this.port, this.process] = [undefined, undefined, undefined];
  }

  private async serve(): Promise<never> {
    const { cluster, nodeId, clock } = this;
    const { tuning, archiveFor } = cluster.options;
    const { storage, level, life } = this.open();
    this.life = life;
    const config = serverConfigWith({ ...this.config, nodeId, advertiseHost: this.host });
    const parts = { config, logger: cluster.logger.child({ n: nodeId }), clock, scheduler: life };
    const loadIntroduce = () => Promise.resolve(this.introduce.bind(this));
    const start = await clusterStart(config, { ...parts, storage, level, loadIntroduce });
    const readSpace = () => Promise.resolve({ freeBytes: this.freeBytes, totalBytes: DISK_BYTES });
    const node = assembleNode(
      {
        ...parts,
        random: cluster.random.fork(),
        processNumber: cluster.random.between(1, 2 ** 30),
        disk: { storage, level, start, readSpace },
        network: { port: PORT, createLinks: (options) => this.linksOf(options, life) },
        certificates: () => this.certificates,
        hotRowsBytes: 1 << 20,
        maxInFlightBytes: 32 << 20,
        ...(archiveFor && { openArchive: archiveFor(life) }),
        tuning: { balancer: { isOnAtFirst: false }, ...tuning },
      },
      allProtocols({ ...SIMULATED_PROCESS, pool: this.pool }),
    );
    await node.start();
    await node.listen({ plain: 6379, tls: undefined });
    this.node = node;
    this.process = { life, assembled: node, pool: this.pool };
    throw await node.failed;
  }

  private linksOf(options: LinksOptions, life: ProcessLife): NodeLinks {
    const { agenda, random, network } = this.cluster;
    const surroundings = { agenda, random, network: () => network };
    const wires: Wires = {
      polls: life.polls,
      after: (delayMs, task) => life.after(delayMs, task),
      afterTurn: (task) => life.after(0, task),
      atTurnEnd: (phase, task) => life.atTurnEnd(phase, task),
      connect: (address) => {
        const other = this.cluster.at(address);
        const wire = new SimWire({ nodeId: this.nodeId, life }, other?.nodeId ?? 0, surroundings);
        wire.dial(() => {
          if (other?.port === undefined) return undefined;
          const { admission } = other.port;
          const end = new SimWire({ nodeId: other.nodeId, life: other.life! }, this.nodeId, surroundings);
          end.peek((byte) => admission.acceptWire(end, byte, { address: this.host, admit: () => undefined }));
          return end;
        });
        return wire;
      },
      call: (address, listener, ended) =>
        new Trunk(wires.connect(address), wires).open(CHANNELS.bulk, listener, ended),
    };
    return new NodeLinks(options, wires, (_, { admission }) => ({
      listen: () => {
        this.port = { admission, options };
        return Promise.resolve(PORT);
      },
      introduce: (...call) => this.introduce(...call),
      close: () => Promise.resolve(),
    }));
  }

  private introduce(address: string, purpose: IntroductionPurpose, own: Introduction): Promise<Introduction> {
    const { network } = this.cluster;
    const [life, other] = [this.life!, this.cluster.at(address)];
    return new Promise((resolve, reject) => {
      const silence = new BasaltError("NODE_UNREACHABLE", `${address} does not answer.`);
      const isOpen = other?.port !== undefined;
      life.post(!isOpen ? 1 : purpose === "join" ? 30_000 : SILENCE_MS, () => reject(silence));
      if (!isOpen) return;
      const back = (settle: () => void): void =>
        void network.carry(other.nodeId, this.nodeId, () => life.post(0, settle));
      const hear = (): void =>
        void other.port?.options.introduced(own, purpose).then(
          (answer) => back(() => resolve(answer)),
          (error: Error) => back(() => reject(error)),
        );
      network.carry(this.nodeId, other.nodeId, () => other.life?.post(0, hear, "peers"));
    });
  }
}

export class BareCluster {
  readonly agenda: Agenda;
  readonly logger = LOGGER;
  readonly random: SeededRandom;
  readonly network: Network;
  /** Node 1 comes first. */
  readonly members: Member[];

  constructor(readonly options: BareOptions = {}) {
    const { seed = 1, nodes = 3, weather = FAIR_WEATHER } = options;
    this.agenda = options.agenda ?? new Agenda();
    this.random = new SeededRandom(seed);
    this.network = new Network(this.agenda, this.random.fork(), weather);
    this.members = Array.from({ length: nodes }, (_, at) => new Member(at + 1, this));
  }

  /** Runs a script on a new cluster, once that is healthy. */
  static founded(options: BareOptions, script: (cluster: BareCluster) => Promise<void>): Promise<void> {
    const cluster = new BareCluster(options);
    return cluster.run(() => cluster.found().then(() => script(cluster)));
  }

  /** The value of --cluster for the present addresses. */
  get addresses(): ReadonlyMap<number, string> {
    return new Map(this.members.map(({ nodeId, address }) => [nodeId, address]));
  }

  get stage(): Stage {
    return { agenda: this.agenda, nodes: this.members, runFor: this.sleep, runUntil: this.until.bind(this) };
  }

  get running(): Member[] {
    return this.members.filter(({ node }) => node !== undefined);
  }

  member(node: number): Member {
    return this.members[node - 1]!;
  }

  at(address: string): Member | undefined {
    return this.members.find((member) => member.address === address);
  }

  leaderOf(group: number): Member | undefined {
    return this.running.find(({ node }) => node!.shards.groups.of(group)?.evaluator.available);
  }

  /** Lets time pass until the operator's `script` has ended. */
  run<T>(script: () => Promise<T>, limitMs = LONGEST_MS): Promise<T> {
    return this.agenda.run("the script ends", this.agenda.nowMs + limitMs, () => this.sleep(0).then(script));
  }

  /** Starts all nodes, and waits until each shard has its copies. */
  async found(): Promise<void> {
    for (const member of this.members) {
      member.config = { cluster: this.addresses, ...this.options.config };
      member.boot();
    }
    await this.untilHealthy();
  }

  /** Or as healthy as the number of nodes allows. A recovery gives feeds a gap. */
  untilHealthy(): Promise<void> {
    const isAtRest = ({ node }: Member): boolean => {
      const { nodes = [], shards = [] } = node!.cluster!.balancing.picture() ?? {};
      const isComplete =
        nodes.length === this.running.length && shards.length >= (this.options.config?.shards ?? 1);
      return (
        isComplete &&
        node!.cluster!.replicaControl.factor !== undefined &&
        !shards.some((each) => each.isChanging)
      );
    };
    const isWell = (member: Member): boolean =>
      isAtRest(member) &&
      this.problems(member).every((each) => isShortage(each) || each.text.endsWith("a recent gap"));
    const isUp = ({ life, node }: Member): boolean => life === undefined || node !== undefined;
    return this.until(
      () => `the cluster is healthy: ${JSON.stringify(this.running.map((member) => this.problems(member)))}`,
      () => this.members.every(isUp) && this.running.length > 0 && this.running.every(isWell),
    );
  }

  problems({ node }: Member = this.running[0]!): readonly Problem[] {
    const picture = node!.cluster!.balancing.picture();
    return picture === undefined ? [] : problemsOf(picture);
  }

  readonly sleep = (ms: number): Promise<void> => this.agenda.sleep(ms);

  async until(
    what: string | (() => string),
    isSo: () => boolean | Promise<boolean>,
    limitMs = LIMIT_MS,
  ): Promise<void> {
    for (const endMs = this.agenda.nowMs + limitMs; !(await isSo()); await this.sleep(100)) {
      if (this.agenda.nowMs > endMs)
        throw new Error(`the run never reached this state: ${typeof what === "string" ? what : what()}`);
    }
  }

  /** Sends a command on a new connection. A text is split at its spaces. */
  async send(member: Member, command: string): Promise<Reply | undefined> {
    if (member.node === undefined || member.isCutFromClients) return undefined;
    const client = member.connect();
    return client.send(...command.split(" ")).finally(client.close);
  }

  /** As `basalt raft remove` does. */
  remove(id: number): Promise<void> {
    const request = { id, previousIndex: 0 };
    const ask = async (): Promise<boolean> => {
      const leader = this.leaderOf(1);
      const { administration } = leader?.node!.cluster!.administered ?? {};
      const answer = await leader?.life!.call(() => administration!.remove(1, request));
      return answer !== undefined && ("value" in answer || answer.refusal.status === "NOT_FOUND");
    };
    return this.until(`node ${id} is removed`, ask);
  }

  /** Calls an operation of administration, as the command line does. */
  readonly ask: AskNode = (address, name, request) =>
    new Promise((resolve, reject) => {
      const { node, life } = this.at(address) ?? {};
      const silent = (): void => reject(new BasaltError("UNAVAILABLE", `No node answers at ${address}.`));
      if (node === undefined || life === undefined) return this.agenda.after(1, silent);
      life.whenDead(silent);
      const serve = async (): Promise<void> => {
        const answer = await perform(
          OPERATIONS[name],
          node.cluster!.administered,
          structuredClone(request) as never,
        );
        await this.sleep(this.network.streamDelayMs());
        if ("refusal" in answer) reject(new BasaltError(answer.refusal.status, answer.refusal.reason));
        else resolve(answer.value as never);
      };
      life.post(this.network.streamDelayMs(), () => this.agenda.begin(serve), "clients");
    });
}
