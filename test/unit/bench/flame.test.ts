// Tests how perf's output is folded into stacks and drawn as a flame graph.
import { flameGraph } from "../../../bench/flame/flame-graph";
import { costTable, costsOf, partOf } from "../../../bench/flame/parts";
import { SAMPLE_US } from "../../../bench/flame/perf";
import { foldV8Profile } from "../../../bench/flame/sampled-server";
import { foldPerfScript, foldedText, innermost, threads } from "../../../bench/flame/stacks";

const SCRIPT = `node  29/29
	          1a2b JS:*header /home/project/build/src/database/kv/overlay.js:74:11 (/tmp/perf-29.map)
	          3c4d Builtins_InterpreterEntryTrampoline (/usr/bin/node)

node  29/30  
	ffffffff8100 do_syscall_64 ([kernel.kallsyms])
	          77 [unknown] (/usr/lib/librocksdb.so.7.8.3)
	          78 rocksdb::DBImpl::Get(rocksdb::Slice const&) (/usr/lib/librocksdb.so.7.8.3)

node  29/29  
	          1a2b JS:*header /home/project/build/src/database/kv/overlay.js:74:11 (/tmp/perf-29.map)
	          3c4d Builtins_InterpreterEntryTrampoline (/usr/bin/node)

rocksdb:low  29/31  
	          99 [unknown] ([unknown])
`;

const stacks = foldPerfScript(SCRIPT, "/home/project");

test("stacks are folded from the outermost frame inwards, with paths relative to the project", () => {
  expect([...stacks]).toEqual([
    ["node;Builtins_InterpreterEntryTrampoline;JS:*header src/database/kv/overlay.js:74:11", 2],
    ["node;rocksdb::DBImpl::Get(rocksdb::Slice const&);[librocksdb.so.7.8.3];do_syscall_64_[k]", 1],
    ["rocksdb:low;[unknown]", 1],
  ]);
  expect(foldedText(stacks).split("\n")[2]).toBe("rocksdb:low;[unknown] 1");
});

test("a profile of V8 is folded without idle time", () => {
  const frames = [
    ["(root)", "", 0, [2, 3]],
    ["(idle)", "", 50, []],
    ["", "file:///home/project/build/src/database/kv/batch.js", 2, [4]],
    ["flush", "", 3, []],
  ] as const;
  const nodes = frames.map(([functionName, url, hitCount, children], at) => ({
    id: at + 1,
    callFrame: { functionName, url, scriptId: "1", lineNumber: 6, columnNumber: 0 },
    hitCount,
    children: [...children],
  }));
  expect([...foldV8Profile({ nodes })]).toEqual([
    ["JS:(anonymous) src/database/kv/batch.js:7", 2],
    ["JS:(anonymous) src/database/kv/batch.js:7;(native code)", 3],
  ]);
});

test("the innermost frames are listed with their share of all samples", () => {
  expect(innermost(stacks)[0]).toEqual({ frame: "JS:*header src/database/kv/overlay.js:74:11", share: 0.5 });
});

test("the threads are listed with their share of all samples", () => {
  expect(threads(stacks)).toEqual([
    { frame: "node", share: 0.75 },
    { frame: "rocksdb:low", share: 0.25 },
  ]);
});

test("the width of a frame is its share of all samples, and names are escaped", () => {
  const svg = flameGraph("a <title>", stacks);
  expect(svg).toContain("a &lt;title&gt; (4 samples)");
  expect(svg).toContain("<title>node (3 samples, 75.00 %)</title>");
  expect(svg).toContain('width="1050"');
  expect(svg).toContain("rocksdb::DBImpl::Get(rocksdb::Slice const&amp;)");
  expect(svg.match(/<g>/g)?.length).toBe(svg.match(/<\/g>/g)?.length);
});

test("a frame that is too narrow to be seen is left out together with the frames above it", () => {
  const svg = flameGraph(
    "many",
    new Map([
      ["wide;deep", 100_000],
      ["narrow;hidden", 1],
    ]),
  );
  expect(svg).toContain("deep");
  expect(svg).not.toContain("narrow");
  expect(svg).not.toContain("hidden");
});

const COMMAND =
  "node;JS:*run src/protocols/redis/path/client-loop.js:1:1;JS:*set src/protocols/redis/commands/set.js:1:1";

test.each([
  [COMMAND, "commands, Lua"],
  [`${COMMAND};JS:*copy src/base/primitives/bytes/bytes.js:1:1;Builtins_StringAdd`, "commands, Lua"],
  [`${COMMAND};JS:*put src/database/kv/batch.js:1:1`, "rows, batches"],
  [`${COMMAND};v8::internal::Heap::CollectGarbage;memcpy`, "V8's compilers and collector"],
  [`${COMMAND};do_syscall_64_[k];tcp_sendmsg_[k];ip_output_[k]`, "kernel: sends"],
  ["node;do_syscall_64_[k];ep_poll_[k]", "kernel: receives, wake-ups, other"],
  ["basalt-log;do_syscall_64_[k];ext4_sync_file_[k]", "log thread"],
  ["node;[liblua5.1.so.0.0.0]", "commands, Lua"],
  ["node;uv_run", "Node, other"],
])("the stack %s belongs to the part %s", (stack, part) => {
  expect(partOf(stack)).toBe(part);
});

test("the costs of the parts are divided by the requests, and add up", () => {
  const table = costTable(new Map([["get", costsOf(stacks, SAMPLE_US / 10)]]));
  expect(table).toContain("| rows, batches | 20.0 |");
  expect(table).toContain("| all | 40.0 |");
});

test.each([
  ["protocols/redis/path/spanning/spanning-execution.js", "transactions"],
  ["protocols/redis/path/forwarding/pipeline.js", "forwarding, lanes"],
  ["protocols/redis/path/stand-ins/stand-in.js", "forwarding, lanes"],
])("%s exists, and belongs to the part %s", (file, part) => {
  expect(require.resolve(`../../../src/${file}`)).toContain(file);
  expect(partOf(`node;JS:*run src/${file}:1:1`)).toBe(part);
});
