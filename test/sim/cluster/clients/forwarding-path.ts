// The way of forwarded commands to the leader, and of their replies back, over the simulated network. Requests to a node arrive
// in order, once or not at all. Their outcome is unknown if the connection breaks after they
// have left: when a cut loses a message, or the other process ends. Sometimes the sender gives up a connection
// that works, and a request is still running then, or arrives seconds later.
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { isEarly } from "../../../../src/database/dispatch/index";
import type {
  ForwardAnswer,
  ForwardedRequest,
  ForwardingTransport,
} from "../../../../src/database/dispatch/index";
import type { ClusterNode } from "../nodes/cluster-node";
import type { ClusterProcess } from "../nodes/cluster-process";
import type { ForwardedOperations } from "./forwarded-operations";
import type { Network } from "../network";

/** The time after which the sender notices that a connection is broken. */
const BREAK_MS = 1500;
/** The chance that the sender gives up while a request with a ticket is under way, and that this request then arrives late. */
const GIVING_UP = 0.02;
const LATE = 0.4;
/** The first chance for a request that follows an unanswered one. Such requests are rare. */
const GIVING_UP_IN_PIPELINE = 0.06;
/** The chance that an inquiry cannot leave, as if its lane were full. */
const REFUSING = 0.2;
const POLL_MS = 100;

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
    readonly sender: () => ClusterProcess,
    readonly surroundings: PathSurroundings,
  ) {}

  request(node: number, request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    const { random, network, nodeOf, forwarded } = this.surroundings;
    const sender = this.sender();
    const from = sender.node.nodeId;
    forwarded.sent(sender, request);
    let isDone = false;
    const end = (outcome: ForwardAnswer): void => {
      if (isDone) return;
      isDone = !isEarly(outcome);
      done(outcome);
    };
    const receiver = nodeOf(node).process;
    const isRefused = request.isInquiry === true && random.chance(REFUSING);
    if (receiver === undefined || isRefused || (network().isCut(from, node) && random.chance(0.5))) {
      return sender.life.post(random.fraction() * 5, () => end({ kind: "notSent" }));
    }
    let isBroken = false;
    const lost = (): void => {
      isBroken = true;
    };
    const watch = (): void => {
      sender.life.post(BREAK_MS, () => {
        if (isBroken || receiver.life.isDead) end({ kind: "unknown" });
        else if (!isDone) watch();
      });
    };
    watch();
    const givesUp =
      request.ticket !== undefined && random.chance(request.isFirst ? GIVING_UP : GIVING_UP_IN_PIPELINE);
    if (givesUp) sender.life.post(random.fraction() * 20, () => end({ kind: "unknown" }));
    const lateMs = givesUp && random.chance(LATE) ? random.pick([30, 300, 3000]) * random.fraction() : 0;
    const back = (outcome: ForwardAnswer): void => {
      network().carry(node, from, () => sender.life.post(0, () => end(outcome), "peers"), lost);
    };
    this.carry(
      node,
      () => {
        const { process } = nodeOf(node);
        if (process === undefined || process !== receiver) return back({ kind: "unknown" });
        const serve = (): void => {
          // The latest requests arrive when their node leads in another term.
          const { evaluator } =
            process.placement.all.find(({ group }) => group === request.ticket?.group) ?? {};
          const isSameTerm =
            evaluator?.available !== true || evaluator.leadershipTerm === request.ticket?.term;
          if (lateMs > 1000 && isSameTerm) process.life.post(POLL_MS, serve, "clients");
          else process.peers.served.forwarded(request, back);
        };
        process.life.post(lateMs, serve, "clients");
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
