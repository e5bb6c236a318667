// The completion for bash, in a real bash. The test sets the variables that readline would set for a Tab at the end of the line.
import { execFileSync } from "node:child_process";
import { ENTRY } from "../../support/processes/basalt-process";

const script = execFileSync(process.execPath, [ENTRY, "completion", "bash"], { encoding: "utf8" });
const zshScript = execFileSync(process.execPath, [ENTRY, "completion", "zsh"], { encoding: "utf8" });

/** The offered words, or the kind of path that readline is told to offer. */
function offersFor(line: string): string {
  const input = `set -u
${script}
compopt() { echo "($2)"; }
[[ $(complete -p basalt) == 'complete -F _basalt basalt' ]] && COMP_LINE=$1 COMP_POINT=\${#1} _basalt
echo "\${COMPREPLY[*]}"`;
  return execFileSync("bash", ["-s", line], { input, encoding: "utf8" }).trim();
}

test.each([
  ["basalt re", "replicas reshard reset-password recover restore"],
  ["basalt help sh", "shards"],
  ["basalt raft ", "status add promote remove transfer check"],
  ["basalt raft --address host:7379 tr", "transfer"],
  ["basalt raft add", "add"],
  ["basalt raft add ", ""],
  ["basalt raft status --j", "--json"],
  ["basalt raft --address ", ""],
  ["basalt serve --data", "--data-dir"],
  ["basalt serve --fsync ", "always never"],
  ["basalt serve --fsync=n", "never"],
  ["basalt serve --maxmemory-policy allkeys-l", "allkeys-lru allkeys-lfu"],
  ["basalt serve --config ", "(default)"],
  ["basalt restore --check ", "(dirnames)"],
  ["basalt config from-redis ", "(default)"],
  ["basalt completion ", "bash zsh"],
  ["basalt nonsense ", ""],
])("Tab after `%s` offers `%s`", (line, offers) => {
  expect(offersFor(line)).toBe(offers);
});

// The script for zsh quotes as bash does, so bash can show the words that `_arguments` gets.
test.each([
  ["", /^1:command:\(\(.*serve\\:"[^"]+"/],
  ["serve", /^--fsync=\[.*\]:value:\(always never\)$/m],
  ["serve", /^--config=\[.*\]:value:_files$/m],
  ["raft", /^--json\[[^\]]+\]$/m],
  ["raft", /^1:command:\(\(status\\:"/m],
  ["restore", /^\*:argument:_files -\/$/m],
])("the script for zsh describes `basalt %s` with %s", (command, expected) => {
  const input = `compdef() { :; }; shift() { :; }; _arguments() { printf '%s\\n' "$@"; }
${zshScript.replace("$words[1]", "$1")}
CURRENT=${command === "" ? 2 : 3} _basalt ${command}`;
  expect(execFileSync("bash", { input, encoding: "utf8" })).toMatch(expected);
});
