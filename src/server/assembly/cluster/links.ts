// The network of a node, as types. The server gives it `peers/`, and a simulator gives it a simulated one.
import type { AdministeredNode } from "../../../cluster/control/index";
import type { NodeLinks, NodeLinksOptions } from "../../../cluster/peers/index";

/** The connections to the other nodes. */
export type Links = Pick<NodeLinks, keyof NodeLinks>;
export type LinksOptions = Omit<NodeLinksOptions, "secret" | "tls" | "services">;
export type CreateLinks = (options: LinksOptions, administered: AdministeredNode) => Links;

const nothing = (): undefined => undefined;
const unreachable = (): never => {
  throw new TypeError("a node without a network has no other nodes");
};

const LONE_LINKS: Links = {
  get statistics(): never {
    return unreachable();
  },
  port: 0,
  connectedNodes: [],
  relayedNodes: [],
  nodesLosingLargePackets: [],
  listen: () => Promise.resolve(),
  close: () => Promise.resolve(),
  introduce: unreachable,
  request: unreachable,
  requestTransaction: unreachable,
  send: unreachable,
  queueLength: () => 0,
  unsentReplyBytes: () => 0,
  isConnected: () => false,
  setAddress: nothing,
  removeNode: nothing,
  release: nothing,
  broadcast: () => 0,
  tell: () => false,
};

/** The network of a node that is alone and has no port for others. With it, the manager can use the control plane there, too. */
export const NO_NETWORK: NodeNetwork = { port: 0, createLinks: () => LONE_LINKS };

export interface NodeNetwork {
  /** The port on which other nodes connect. */
  readonly port: number;
  readonly createLinks: CreateLinks;
}
