// Long commands of several clients at once. A group evaluates one long write at a time; everything else waits for it or reads
// committed state. No combination may end the process.
import { ConnectionNode } from "../connection-node";

/** More fields than COPY copies in one turn. */
const FIELDS = 3000;

function nodeWithLongCopy(): { node: ConnectionNode; finish: () => unknown[] } {
  const node = new ConnectionNode();
  for (let from = 0; from < FIELDS; from += 500) {
    const words = Array.from({ length: 500 }, (_, i) => `f${from + i} v`).join(" ");
    node.ask(`HSET hash ${words}`);
  }
  const copier = node.client();
  copier.send("COPY hash copy");
  expect(node.evaluator.busy).toBe(true);
  const finish = (): unknown[] => {
    for (let round = 0; round < 10; round++) {
      node.loadAll();
      node.settle();
    }
    return copier.replies();
  };
  return { node, finish };
}

test.each([
  ["PFCOUNT", `PFCOUNT ${Array.from({ length: 40 }, (_, i) => `sketch${i}`).join(" ")}`, 0],
  ["BITFIELD_RO", `BITFIELD_RO string ${"GET u8 0 ".repeat(1500).trim()}`, Array<number>(1500).fill(0)],
  ["GETRANGE", "GETRANGE string 0 -1", ""],
])("a long %s is answered while another client's COPY is under way", (_, command, answer) => {
  const { node, finish } = nodeWithLongCopy();
  const reader = node.client();
  reader.send(command);
  expect(finish()).toEqual([1]);
  expect(reader.replies()).toEqual([answer]);
});
