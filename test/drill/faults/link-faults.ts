// Links between nodes that lose all packets, some, or the large ones. Clients reach every node, so a stale read would be seen.
import type { NodeNetworks } from "../../support/cluster/node-networks";
import type { Fault, FaultKind } from "./fault";

type Damage = (networks: NodeNetworks, from: number, to: number) => void;
type Direction = "to" | "from" | "to and from";

/** Two variants: all links of a node, and a single link. The third node can relay that one, so nobody may suffer. */
function onLinks(effect: string, direction: Direction, damage: Damage): Fault[] {
  return [false, true].map((isSingle) => ({
    text: ({ node, peer }) =>
      `node ${node} ${effect} ${direction} ${isSingle ? `node ${peer}` : "both others"}`,
    victims: isSingle ? "none" : "node",
    async inflict({ machines, node, peer, third, endure }) {
      const networks = machines.networks!;
      for (const other of isSingle ? [peer] : [peer, third]) {
        if (direction !== "to") damage(networks, other, node);
        if (direction !== "from") damage(networks, node, other);
      }
      await endure();
      networks.heal();
    },
  }));
}

function cuts(direction: Direction): Fault[] {
  return [
    ...onLinks("loses all packets", direction, (networks, from, to) => networks.cut(from, to)),
    ...onLinks("has resets for all packets", direction, (networks, from, to) =>
      networks.cut(from, to, "reject"),
    ),
  ];
}

function kind(title: string, variants: readonly Fault[]): FaultKind {
  return { title, layer: "network", needs: "networks", variants };
}

export const CUT = kind("cut link", cuts("to and from"));

export const ONE_WAY = kind("one-way link", [...cuts("to"), ...cuts("from")]);

export const LOSS = kind(
  "lossy link",
  [5, 20, 50].flatMap((percent) =>
    onLinks(`loses ${percent} % of the packets`, "to and from", (networks, from, to) =>
      networks.losePackets(from, to, percent),
    ),
  ),
);

export const MTU = kind(
  "wrong MTU",
  (["to", "from", "to and from"] as const).flatMap((direction) =>
    onLinks("loses large packets", direction, (networks, from, to) => networks.dropLargePackets(from, to)),
  ),
);
