// The slow logs of all nodes, or of one.
import type { JSX } from "preact";
import type { SlowCommand } from "../../../../client/index";
import { POLL_MS, usePolled } from "../../app/cluster";
import { duration, shown, whole } from "../../model/index";
import { Ago, Card, Empty, NodeLink, Table, TwoLines, numbers } from "../../parts/index";
import type { TableColumn } from "../../parts/index";
import { SilentNodes } from "./silent-nodes";

const COLUMNS: readonly TableColumn<SlowCommand>[] = [
  {
    title: "Command",
    kind: "text",
    cell: ({ words }) => <code>{shown(words.map((word) => shown(word, 150)).join(" "), 400)}</code>,
  },
  numbers("Took", (each) => each.duration_ms, duration),
  { title: "When", order: ({ time }) => Date.parse(time), cell: ({ time }) => <Ago time={time} /> },
  {
    title: "Client",
    cell: ({ client, client_name }) => (
      <TwoLines
        first={shown(client_name, 100)}
        second={client.replace(/^node-(\d+):.*/, "through node $1")}
      />
    ),
  },
  { title: "Ran on", cell: ({ node }) => <NodeLink id={node} /> },
];
const NONE =
  "A command appears here if it runs for longer than the setting slowlog-log-slower-than. The wait for its commit does not count.";

export function SlowCommandsCard({ node }: { node?: string }): JSX.Element {
  const loaded = usePolled(
    (manager, options) => manager.slowCommands(node ? { node } : {}, options),
    2 * POLL_MS,
  );
  const commands = loaded.value?.commands;
  return (
    <Card
      title="Slow commands"
      note={commands?.length ? `the latest ${whole(commands.length)}` : undefined}
      loaded={loaded}
    >
      <SilentNodes of={loaded.value} />
      {commands && (
        <Table
          rows={commands}
          columns={COLUMNS}
          pageSize={node ? 5 : 20}
          empty={<Empty title="No slow commands" text={NONE} />}
        />
      )}
    </Card>
  );
}
