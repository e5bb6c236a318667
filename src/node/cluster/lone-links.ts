// The network of a node that is alone and has no port for others. With it, the manager can use the control plane there, too.
import type { NodeNetwork } from "../node-options";
import type { Links } from "./links";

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
  listen: () => Promise.resolve(),
  close: () => Promise.resolve(),
  introduce: unreachable,
  request: unreachable,
  requestTransaction: unreachable,
  send: unreachable,
  queueLength: () => 0,
  isConnected: () => false,
  setAddress: nothing,
  removeNode: nothing,
  release: nothing,
  broadcast: () => 0,
  tell: () => false,
};

export const NO_NETWORK: NodeNetwork = { port: 0, createLinks: () => LONE_LINKS };
