// The real lanes, trunks and relays of src/cluster/peers, over simulated TCP connections. Only introductions still take the model's way.
// The urgent lane has a trunk of its own in place of its gRPC call.
import type { ClientName, ForwardAnswer, ForwardedRequest } from "../../../../src/database/dispatch/index";
import { endpointOf } from "../../../../src/cluster/control/addresses";
import type { Admission } from "../../../../src/cluster/peers/connecting/admission";
import { NodeLinks as RealLinks } from "../../../../src/cluster/peers/node-links";
import { CHANNELS, Trunk } from "../../../../src/cluster/peers/transport/trunk";
import type { Wires } from "../../../../src/cluster/peers/transport/wires";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { NodeLinks } from "./node-links";
import { SimWire } from "./sim-wire";

export class WiredLinks extends NodeLinks {
  readonly real: RealLinks;
  /** Set while the port is open. */
  private admission: Admission | undefined;

  constructor(...given: ConstructorParameters<typeof NodeLinks>) {
    super(...given);
    const { options, path, surroundings } = this;
    const forwarded: typeof options.forwarded = (request, done) =>
      options.forwarded(request, path.surroundings.forwarded.arrived(request, done));
    const greeted: typeof options.greeted = (hello) => {
      const refusal = options.greeted(hello);
      // The hello may come from a process that has died since.
      const sender = surroundings.linksOf(hello.from);
      if (refusal === undefined) {
        if (sender?.incarnation === hello.incarnation) surroundings.admitted(hello.from);
      } else if (sender?.["identity"].place().start?.number === hello.start?.number) {
        surroundings.refused(hello.from, options.nodeId, refusal);
      }
      return refusal;
    };
    this.real = new RealLinks({ ...options, forwarded, greeted }, this.newWires(), (_, { admission }) => ({
      listen: () => {
        this.admission = admission;
        return Promise.resolve(this.port);
      },
      introduce: (...introduction) => this.introduce(...introduction),
      close: () => this.close(),
    }));
  }

  private newWires(): Wires {
    const { life } = this;
    const soon = (task: () => void): (() => void) => {
      let isCancelled = false;
      life.post(0, () => (isCancelled ? undefined : task()));
      return () => {
        isCancelled = true;
      };
    };
    const wires: Wires = {
      polls: life.polls,
      after: (delayMs, task) => life.after(delayMs, task),
      afterTurn: soon,
      atTurnEnd: (phase, task) => life.atTurnEnd(phase, task),
      connect: (address) => {
        const to = Number(endpointOf(address).host.slice(1));
        const wire = this.newWire(to);
        wire.dial(() => (this.surroundings.linksOf(to) as WiredLinks | undefined)?.acceptFrom(this.nodeId));
        return wire;
      },
      call: (address, listener, ended) =>
        new Trunk(wires.connect(address), wires).open(CHANNELS.bulk, listener, ended),
    };
    return wires;
  }

  private newWire(otherNode: number): SimWire {
    return new SimWire({ nodeId: this.nodeId, life: this.life }, otherNode, this.surroundings);
  }

  private acceptFrom(node: number): SimWire | undefined {
    const { admission } = this;
    if (admission === undefined || this.life.isDead) return undefined;
    const wire = this.newWire(node);
    wire.peek((firstByte) =>
      admission.acceptWire(wire, firstByte, { address: `n${node}`, admit: () => undefined }),
    );
    return wire;
  }

  override listen(): Promise<void> {
    return this.real.listen();
  }

  override isConnected(node: number): boolean {
    return this.real.isConnected(node);
  }

  override isConnectedTo(other: NodeLinks): boolean {
    return this.isConnected(other.nodeId) && other.isConnected(this.nodeId);
  }

  override get connectedNodes(): readonly number[] {
    return this.real.connectedNodes;
  }

  override get nodesLosingLargePackets(): readonly number[] {
    return this.real.nodesLosingLargePackets;
  }

  override get relayedNodes(): readonly number[] {
    return this.real.relayedNodes;
  }

  override setAddress(node: number, address: string): void {
    this.real.setAddress(node, address);
  }

  override removeNode(node: number): void {
    this.real.removeNode(node);
  }

  override send(batch: PeerBatch): void {
    if (this.real["peers"].get(batch.to)?.[batch.lane].isConnected === true) this.surroundings.sending(batch);
    this.real.send(batch);
  }

  override broadcast(message: Buffer): number {
    return this.real.broadcast(message);
  }

  override tell(node: number, message: Buffer): boolean {
    return this.real.tell(node, message);
  }

  override request(node: number, request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    const { sender, surroundings } = this.path;
    this.real.request(node, ...surroundings.forwarded.labelled(sender(), request, done));
  }

  override requestTransaction(...request: Parameters<RealLinks["requestTransaction"]>): void {
    this.real.requestTransaction(...request);
  }

  override release(node: number, client: ClientName): void {
    this.real.release(node, client);
  }
}
