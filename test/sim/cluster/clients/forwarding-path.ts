// The way of forwarded commands to the leader, and of their replies back, over the simulated network. Requests to a node arrive
// in order, once or not at all. Their outcome is unknown if the connection breaks after they
// have left: when a cut loses a message, or the other process ends.
import type { SeededRandom } from "../../../../src/base/index";
import type { ForwardOutcome, ForwardedRequest, ForwardingTransport } from "../../../../src/dispatch/index";
import type { ClusterNode } from "../nodes/cluster-node";
import type { ClusterProcess } from "../nodes/cluster-process";
import type { ForwardedOperations } from "./forwarded-operations";
import type { Network } from "../network";

/** The time after which the sender notices that a connection is broken. */
const BREAK_MS = 1500;

export interface PathSurroundings {
  readonly random: SeededRandom;
  readonly network: () => Network;
  readonly nodeOf: (nodeId: number) => ClusterNode;
  readonly forwarded: ForwardedOperations;
}

export class ForwardingPath implements ForwardingTransport {
  /** When the last message to each node arrives. A later one does not overtake it. */
  private readonly arrivals = new Map<number, number>();

  constructor(
    private readonly sender: () => ClusterProcess,
    private readonly surroundings: PathSurroundings,
  ) {}

  request(node: number, request: ForwardedRequest, done: (outcome: ForwardOutcome) => void): void {
    const { random, network, nodeOf, forwarded } = this.surroundings;
    const sender = this.sender();
    const from = sender.node.nodeId;
    const operations = forwarded.sent(sender, node, request);
    let isDone = false;
    const end = (outcome: ForwardOutcome): void => {
      if (isDone) return;
      isDone = true;
      if (outcome.kind === "unknown") forwarded.lost(operations);
      done(outcome);
    };
    const receiver = nodeOf(node).process;
    if (receiver === undefined || (network().isCut(from, node) && random.chance(0.5))) {
      return sender.life.post(random.fraction() * 5, () => end({ kind: "notSent" }));
    }
    let isBroken = false;
    const lost = (): void => void (isBroken = true);
    const watch = (): void => {
      sender.life.post(BREAK_MS, () => {
        if (isBroken || receiver.life.isDead) end({ kind: "unknown" });
        else if (!isDone) watch();
      });
    };
    watch();
    const back = (outcome: ForwardOutcome): void => {
      network().carry(node, from, () => sender.life.post(0, () => end(outcome), "peers"), lost);
    };
    this.carry(
      node,
      () => {
        const { process } = nodeOf(node);
        if (process === undefined || process !== receiver) return back({ kind: "unknown" });
        const run = (): void => {
          forwarded.ran(operations, process);
          process.peers.served.forwarded(request, back);
        };
        process.life.post(0, run, "clients");
      },
      lost,
    );
  }

  release(node: number, client: ForwardedRequest["client"]): void {
    this.carry(node, () => {
      const { process } = this.surroundings.nodeOf(node);
      process?.life.post(0, () => process.peers.served.released(client), "clients");
    });
  }

  private carry(node: number, arrive: () => void, lost?: () => void): void {
    const { arrivals } = this;
    const from = this.sender().node.nodeId;
    const network = this.surroundings.network();
    arrivals.set(node, network.carry(from, node, arrive, lost, arrivals.get(node)));
  }
}
