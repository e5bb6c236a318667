// Describes the machine, the kernel, Node and the commit for a report. Contains no host names and no paths.
import { spawnSync } from "node:child_process";
import { availableParallelism, cpus, loadavg, release, totalmem } from "node:os";

export interface Environment {
  /** ISO 8601, UTC. */
  readonly startedAt: string;
  /** Its first seven digits. */
  readonly commit: string;
  /** Whether files of the working tree differ from the commit, ignoring reports and the manual. */
  readonly modified: boolean;
  readonly command: string;
  readonly machine: string;
}

/** Their values are paths of one machine. */
const PATH_OPTION = /^--(dir|base-dir|out|python)(=|$)/;

/** `root` is the project's directory, `words` are the arguments of the program. */
export function readEnvironment(root: string, program: string, words: readonly string[]): Environment {
  const git = (...args: string[]): string | undefined => {
    const answer = spawnSync("git", args, { cwd: root, encoding: "utf8" });
    return answer.status === 0 ? answer.stdout.trim() : undefined;
  };
  const isShown = (word: string, at: number): boolean =>
    !PATH_OPTION.test(word) && PATH_OPTION.exec(words[at - 1] ?? "")?.[2] !== "";
  const processor = `${availableParallelism()} × ${cpus()[0]?.model.trim() ?? "unknown processor"}`;
  const system = `${(totalmem() / 2 ** 30).toFixed(0)} GiB, Linux ${release()}, Node ${process.version}`;
  return {
    startedAt: new Date().toISOString(),
    commit: git("rev-parse", "HEAD")?.slice(0, 7) ?? "unknown",
    modified: Boolean(git("status", "--porcelain", "--", ".", ":(exclude)perf-reports", ":(exclude)*.md")),
    command: [program, ...words.filter(isShown).map(shellWord)].join(" "),
    machine: `${processor}, ${system}; load average at the start ${loadavg()[0]!.toFixed(2)}`,
  };
}

function shellWord(word: string): string {
  return /^[\w./:=,@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
