// Runs the commands of the manual, page by page.
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { pathOf } from "../integration/docs/generated-pages";
import { runCommands } from "../integration/docs/page-commands";
import { buildRelease } from "../integration/cluster/control/level/released";
import { checker } from "./installation/programs";

function textOf(page: string): string {
  return readFileSync(pathOf(page), "utf8");
}

test.each([
  ["cluster.md", "All 3 shards have a leader."],
  ["resharding.md", "Job 7 is done"],
  ["backup.md", "backup.rdb has"],
  ["undo.md", "Restored 3 shards"],
  ["scaling.md", "Node 5 is drained."],
  ["security.md", "Node 1 leads"],
  ["manager.md", "Key 2 signs"],
  ["dynamodb.md", "is deleted"],
  ["moving-from-redis.md", "The target is up to date."],
])("the commands of %s work", async (page, output) => {
  expect(await runCommands(textOf(page))).toContain(output);
});

/** Pages about data types assume a running server. */
const SERVER = `\`\`\`sh
basalt serve > server.log &
until curl -fso /dev/null http://127.0.0.1:9090/ready; do sleep 0.2; done
\`\`\`
`;

test.each([
  ["json.md", "OK\n2\n"],
  ["probabilistic.md", "OK\nOK\nOK\n"],
  ["search.md", "The Kings of Winter"],
])("the commands of %s work on a new server", async (page, output) => {
  expect(await runCommands(SERVER + textOf(page))).toContain(output);
});

test("the commands of grpc.md work with grpcurl and Python", async () => {
  const folders = [checker("grpcurl"), checker("python-with-grpc")].map((program) => dirname(program));
  const path = `\`\`\`sh\nPATH=$\{PATH%%:*}:${folders.join(":")}:$PATH\n\`\`\`\n`;
  expect(await runCommands(path + textOf("grpc.md"))).toContain('"success":true');
});

test("the commands of upgrading.md upgrade a cluster of level 9", async () => {
  const release = await buildRelease(9);
  try {
    expect(await runCommands(textOf("upgrading.md"), release.entry)).toContain("The cluster has level 9.");
  } finally {
    await release.remove();
  }
});
