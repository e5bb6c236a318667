// Test cases for the checker, called canaries. Most contain source text that breaks one rule, and the checker must find
// it. The others break no rule, and the checker must accept them. They run before every check, because a broken checker
// would accept everything.
import { cycleViolations, importGraph } from "./cycles";
import { violationsOf } from "./rules";
import type { Rule } from "./rules";
import { factsOf } from "./source-facts";

export interface Canary {
  readonly rule: Rule | "none";
  readonly file: string;
  readonly text: string;
}

export const CANARIES: readonly Canary[] = [
  { rule: "room", file: "src/utils/strings.ts", text: "" },
  { rule: "room", file: "src/loose.ts", text: "" },
  { rule: "room", file: "src/database/kv/session.ts", text: 'import { x } from "../../helpers/index";' },

  { rule: "order", file: "src/base/primitives/errors.ts", text: 'import { x } from "../config/index";' },
  { rule: "order", file: "src/raft/core/raft.ts", text: 'import type { X } from "../host/index";' },
  {
    rule: "order",
    file: "src/raft/core/log/entry.ts",
    text: 'import { x } from "../../../database/kv/index";',
  },
  { rule: "order", file: "src/protocols/redis/server.ts", text: 'import { x } from "../grpc/index";' },
  { rule: "order", file: "src/base/config/table.ts", text: 'export { x } from "../observability/index";' },
  {
    rule: "order",
    file: "src/database/kv/session.ts",
    text: 'type X = import("../../protocols/redis/index").X;',
  },
  {
    rule: "order",
    file: "src/database/kv/session.ts",
    text: 'const x = require("../../server/process/index");',
  },
  {
    rule: "order",
    file: "src/database/kv/session.ts",
    text: 'import x = require("../../server/process/index");',
  },
  { rule: "order", file: "src/database/kv/session.ts", text: 'void import("../../server/process/index");' },

  {
    rule: "door",
    file: "src/database/kv/session.ts",
    text: 'import { x } from "../../storage/engine/keys";',
  },
  { rule: "door", file: "src/raft/host/host.ts", text: 'import { x } from "../core/raft";' },
  { rule: "door", file: "bench/main.ts", text: 'import { x } from "../src/formats/resp/parser";' },

  {
    rule: "inside",
    file: "src/database/kv/session.ts",
    text: 'import { x } from "../../../test/sim/clock";',
  },

  { rule: "package", file: "src/base/primitives/files.ts", text: 'import { readFileSync } from "node:fs";' },
  { rule: "package", file: "src/database/kv/session.ts", text: 'import pino from "pino";' },
  { rule: "package", file: "src/raft/core/raft.ts", text: 'import { performance } from "node:perf_hooks";' },
  { rule: "package", file: "src/protocols/redis/server.ts", text: 'import ioredis from "ioredis";' },
  { rule: "package", file: "src/storage/engine/native.ts", text: 'import { x } from "fs";' },

  {
    rule: "addon",
    file: "src/protocols/redis/server.ts",
    text: 'const x = load("build/Release/basalt.node");',
  },
  { rule: "addon", file: "src/server/process/start.ts", text: "process.dlopen(module, name);" },
  {
    rule: "addon",
    file: "src/cli/main.ts",
    text: 'import { createRequire } from "node:module"; createRequire(__filename)(x);',
  },

  ...[
    "const now = Date.now();",
    "const now = new Date();",
    "const chance = Math.random();",
    "setTimeout(() => 1, 10);",
    "const timer = setInterval(f, 10);",
    "setImmediate(f);",
    "const id = process.pid;",
    "const at = performance.now();",
    "queueMicrotask(f);",
  ].flatMap((text): Canary[] =>
    [
      "src/raft/core/raft.ts",
      "src/raft/host/host.ts",
      "src/database/kv/session.ts",
      "src/cluster/control/health/problems.ts",
    ].map((file) => ({ rule: "purity", file, text })),
  ),
  ...[
    "export const p = Promise.resolve(1);",
    "export function f(): Promise<void> { return g(); }",
    "export async function f() {}",
    "class A { async f() {} }",
    "const f = async () => 1;",
    "async function f() { for await (const x of y) g(x); }",
    'console.log("x");',
    "clearTimeout(t);",
    "const x = globalThis.x;",
    'void fetch("x");',
  ].map((text): Canary => ({ rule: "purity", file: "src/raft/core/raft.ts", text })),

  { rule: "state", file: "src/protocols/redis/table.ts", text: "let count = 0;" },
  { rule: "state", file: "src/protocols/redis/table.ts", text: "export var count = 0;" },
  { rule: "state", file: "src/protocols/redis/table.ts", text: "class A { static count = 0; }" },

  {
    rule: "none",
    file: "src/raft/core/raft.ts",
    text: `
      import { assert } from "../../base/primitives/index";
      import { log } from "./log/raft-log";
      const limits = { Date: 1, process: 2 };
      class Raft { static readonly limit = 1; readonly async: boolean = true; process(): void { this.process(); } }
      function f(raft: Raft) { let local = raft.async; return limits.Date + Math.max(1, +new Date(2)); }
      // Date.now() and Promise in a comment, "Math.random()" in a string
      const text = "Math.random()";
    `,
  },
  {
    rule: "none",
    file: "src/cluster/control/health/problems.ts",
    text: "export async function close(): Promise<void> {}",
  },
  {
    rule: "none",
    file: "src/storage/addon/native.ts",
    text: 'const path = "native/build/Release/basalt.node";',
  },
  {
    rule: "none",
    file: "src/cli/main.ts",
    text: 'void import("../server/process/index.js"); const now = Date.now();',
  },
  {
    rule: "none",
    file: "src/database/kv/session.ts",
    text: 'import { Storage } from "../../storage/engine/index";',
  },
  {
    rule: "none",
    file: "test/unit/database/kv/batch.test.ts",
    text: 'import { x } from "../../../../src/database/kv/batch";',
  },
  { rule: "none", file: "bench/micro/parser.ts", text: 'import { x } from "../../src/database/kv/batch";' },
  { rule: "none", file: "src/protocols/redis/table.ts", text: "declare let provided: number; const x = 1;" },
];

/** One sentence for each canary that the checker judged wrongly. Empty if the checker works. */
export function failedCanaries(canaries: readonly Canary[] = CANARIES, check = violationsOf): string[] {
  return canaries.flatMap(({ rule, file, text }) => {
    const rules = new Set(check(file, text).map((violation) => violation.rule));
    const right = rule === "none" ? rules.size === 0 : rules.has(rule);
    if (right) return [];
    const found = rules.size === 0 ? "nothing" : [...rules].join(", ");
    return [`canary ${file} (${text.trim().split("\n", 1)[0]}): expected ${rule}, found ${found}`];
  });
}

/** Several files, and the chains that the search for import cycles must report among them. */
export interface CycleCanary {
  readonly name: string;
  readonly files: Readonly<Record<string, string>>;
  readonly chains: readonly string[];
}

export const CYCLE_CANARIES: readonly CycleCanary[] = [
  {
    name: "two files",
    files: { "src/kv/a.ts": 'import { b } from "./b";', "src/kv/b.ts": 'import { a } from "./a";' },
    chains: ["src/kv/a.ts -> src/kv/b.ts -> src/kv/a.ts"],
  },
  {
    name: "type-only imports, through a folder's index",
    files: {
      "src/kv/a.ts": 'import type { B } from "./parts/index";',
      "src/kv/parts/index.ts": 'export type { B } from "./b";',
      "src/kv/parts/b.ts": 'type A = import("../a.js").A;',
    },
    chains: ["src/kv/a.ts -> src/kv/parts/index.ts -> src/kv/parts/b.ts -> src/kv/a.ts"],
  },
  {
    name: "a file that imports itself",
    files: { "bench/a.ts": 'import { a } from "./a";' },
    chains: ["bench/a.ts -> bench/a.ts"],
  },
  {
    name: "the shortest first, and no import twice",
    files: {
      "bench/a.ts": 'import { b } from "./b";',
      "bench/b.ts": 'import { c } from "./c"; import { d } from "./d";',
      "bench/c.ts": 'import { d } from "./d";',
      "bench/d.ts": 'import { a } from "./a"; import { c } from "./c";',
    },
    chains: [
      "bench/c.ts -> bench/d.ts -> bench/c.ts",
      "bench/a.ts -> bench/b.ts -> bench/d.ts -> bench/a.ts",
    ],
  },
  {
    name: "no cycle: two ways to one file",
    files: {
      "src/kv/a.ts": 'import { b } from "./b"; import { c } from "./c";',
      "src/kv/b.ts": 'import { c } from "./c"; import { x } from "../base/index";',
      "src/kv/c.ts": 'import * as path from "node:path";',
    },
    chains: [],
  },
];

/** Like `failedCanaries`, for the search for import cycles. */
export function failedCycleCanaries(
  canaries: readonly CycleCanary[] = CYCLE_CANARIES,
  search = cycleViolations,
): string[] {
  return canaries.flatMap(({ name, files, chains }) => {
    const imports = Object.entries(files).map(([file, text]) => [file, factsOf(file, text).imports] as const);
    const found = search(importGraph(new Map(imports))).map(({ sentence }) => sentence);
    const right =
      found.length === chains.length && chains.every((chain, index) => found[index]?.includes(`: ${chain}.`));
    return right
      ? []
      : [`canary "${name}": expected ${chains.length} cycles, found: ${found.join(" ") || "none"}`];
  });
}
