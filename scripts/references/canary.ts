// Texts with dead references, each with the rule that must find it, and texts without any. The checker is tried on all of
// them before every run: one that misses a dead reference, or reports a good one, is broken itself.
import { deadReferences } from "./rules";
import type { Repository, Rule } from "./rules";

export interface Canary {
  readonly rule: Rule | "none";
  readonly file: string;
  readonly text: string;
}

const TEXTS: Readonly<Record<string, string>> = {
  "README.md": "# Basalt\n\n## Limits, stated plainly\n",
  "src/kv/README.md": "# kv: `evaluate`\n",
  "src/kv/session.ts": "",
  "scripts/setup": "",
  "perf-reports/README.md": "",
  "perf-reports/2026-11-30-allocator.md": "",
};

/** The repository that the canaries live in. */
export const CANARY_REPOSITORY: Repository = {
  files: new Set(Object.keys(TEXTS)),
  npmScripts: new Set(["bench", "bench:gate"]),
  textOf: (file) => TEXTS[file] ?? "",
};

export const CANARIES: readonly Canary[] = [
  { rule: "link", file: "README.md", text: "See [the room](src/kv/READ.md)." },
  { rule: "link", file: "src/kv/README.md", text: "See [the room](src/kv/README.md)." },
  { rule: "link", file: "src/kv/README.md", text: "See [the limits](../../README.md#limits)." },
  { rule: "link", file: "README.md", text: "See [below](#below)." },
  { rule: "link", file: "perf-reports/2026-11-30-allocator.md", text: "![chart](2026-11-30-allocator.svg)" },

  { rule: "path", file: "src/kv/session.ts", text: "// kv/stepped.ts runs long commands." },
  { rule: "path", file: "src/kv/session.ts", text: "const x = 1; // see stepped.ts" },
  {
    rule: "path",
    file: "src/kv/session.ts",
    text: "/** Measured in perf-reports/2026-11-30-hot-rows.md. */",
  },
  { rule: "path", file: "src/kv/session.ts", text: " * The format is in storage/README.md." },
  { rule: "path", file: "scripts/setup", text: "# Called by scripts/start." },
  { rule: "path", file: "README.md", text: "See `kv/session.ts`." },
  { rule: "path", file: "src/kv/README.md", text: "See `steps/`." },
  { rule: "none", file: "scripts/setup", text: "# See kv/session.ts." },
  { rule: "path", file: "README.md", text: "| `scripts/start` | starts it |" },
  { rule: "path", file: "native/binding.gyp", text: "  # src/core/payload.h has the format" },

  { rule: "document", file: "src/kv/session.ts", text: "// Invariant 1 of DESIGN §1." },
  { rule: "document", file: "src/kv/README.md", text: "As TRANSACTIONS §2 says." },
  { rule: "document", file: "src/kv/README.md", text: "The words are DESIGN's." },

  { rule: "script", file: "README.md", text: "`npm run bench:gates -- --ci`" },
  { rule: "script", file: "src/kv/session.ts", text: "// `npm run --silent profile` shows it." },

  ...[
    "See [the room](src/kv/README.md), [the limits](#limits-stated-plainly), [a folder](src/kv/) and [Redis](https://redis.io/x.md).",
    "See [the title](src/kv/README.md#kv-evaluate).",
    "`src/kv/session.ts`, session.ts, `src/kv/session`, src/kv/, scripts/setup and src/kv/README.md.",
    "Reports are named perf-reports/<date>-<commit>.md; build/src/cli/main.js and src/*.ts are patterns or built.",
    "`npm run bench -- --tiny`, `npm run bench:gate`, npm test; /etc/redis/x.md; https://example.org/src/x.ts",
    "The Raft paper, §5.2; a DESIGNATED node; uv.h and common.gypi come with Node.js.",
  ].map((text): Canary => ({ rule: "none", file: "README.md", text })),
  { rule: "none", file: "src/kv/session.ts", text: 'open("kv/stepped.ts"); // not in a comment' },
  {
    rule: "none",
    file: "perf-reports/2026-11-30-allocator.md",
    text: "`npm run old` measured kv/stepped.ts.",
  },
];

/** Sentences about canaries that the checker got wrong; none when it works. */
export function failedCanaries(canaries: readonly Canary[] = CANARIES, check = deadReferences): string[] {
  return canaries.flatMap(({ rule, file, text }) => {
    const rules = new Set(check(file, text, CANARY_REPOSITORY).map((reference) => reference.rule));
    const right = rule === "none" ? rules.size === 0 : rules.size === 1 && rules.has(rule);
    if (right) return [];
    return [`canary ${file} (${text}): expected ${rule}, found ${[...rules].join(", ") || "nothing"}`];
  });
}
