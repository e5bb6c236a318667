// Finds dead references in one file: links, paths, documents and npm scripts that the text names but that do not exist.
//
// In Markdown the whole text is checked, in source files only the comments. Pages of perf-reports/ describe the past, so
// they may name source files and npm scripts that are gone. Their links must still work.
import * as path from "node:path";

export type Rule =
  | "link" // a relative Markdown link, with its #anchor
  | "path" // a file or folder of this repository
  | "document" // a document that is named in capitals, often with a section
  | "script"; // an npm script

export interface DeadReference {
  readonly rule: Rule;
  /** From the root of the repository. */
  readonly file: string;
  readonly line: number;
  readonly sentence: string;
}

/** The existing files. Paths are from the root of the repository, with forward slashes. */
export interface Repository {
  readonly files: ReadonlySet<string>;
  /** The scripts of package.json. */
  readonly npmScripts: ReadonlySet<string>;
  textOf(file: string): string;
}

type Report = (rule: Rule, sentence: string) => void;

const REPORTS = "perf-reports/";

export function deadReferences(file: string, text: string, repository: Repository): DeadReference[] {
  const found: DeadReference[] = [];
  const isMarkdown = file.endsWith(".md");
  const isRecord = file.startsWith(REPORTS) && file !== `${REPORTS}README.md`;
  let inCodeBlock = false;
  for (const [index, line] of text.split("\n").entries()) {
    const report: Report = (rule, sentence) => found.push({ rule, file, line: index + 1, sentence });
    if (isMarkdown && line.trimStart().startsWith("```")) inCodeBlock = !inCodeBlock;
    if (isMarkdown && !inCodeBlock) checkLinks(file, line, repository, report);
    if (isRecord) continue;
    const prose = isMarkdown ? withoutLinkTargets(line) : commentIn(line);
    checkPaths(file, prose, repository, report);
    checkDocuments(prose, repository, report);
    checkNpmScripts(prose, repository, report);
  }
  return found;
}

/** The comment of a line of TypeScript, C++, shell or YAML, else an empty string. */
function commentIn(line: string): string {
  return /^\s*(?:\/\*+|\*)\s?(.*)$/.exec(line)?.[1] ?? /(?:^|\s)(?:\/\/|#)\s(.*)$/.exec(line)?.[1] ?? "";
}

// --- links --------------------------------------------------------------------------------------------------------------

const LINK = /\]\(([^()\s]+)\)/g;

function withoutLinkTargets(line: string): string {
  return line.replaceAll(LINK, "]");
}

function checkLinks(file: string, line: string, repository: Repository, report: Report): void {
  for (const [, link = ""] of line.replaceAll(/`[^`]*`/g, "").matchAll(LINK)) {
    if (/^[a-z]+:/.test(link)) continue;
    const [name = "", anchor] = link.split("#", 2);
    const target = name === "" ? file : path.posix.join(path.posix.dirname(file), decodeURIComponent(name));
    if (!exists(target, repository)) {
      report("link", `links to ${link}, but there is no ${target}. Correct the link or remove it.`);
    } else if (anchor !== undefined && target.endsWith(".md") && !hasHeading(target, anchor, repository)) {
      report("link", `links to ${link}, but ${target} has no heading with the anchor #${anchor}.`);
    }
  }
}

function hasHeading(file: string, anchor: string, repository: Repository): boolean {
  const anchors = new Map<string, number>();
  for (const [, heading = ""] of repository.textOf(file).matchAll(/^#+\s+(.*)$/gm)) {
    const name = anchorOf(heading);
    const earlier = anchors.get(name) ?? 0;
    anchors.set(name, earlier + 1);
    if (anchor === (earlier === 0 ? name : `${name}-${earlier}`)) return true;
  }
  return false;
}

/** GitHub's rule: `## Limits, stated plainly` becomes `limits-stated-plainly`. */
function anchorOf(heading: string): string {
  return heading
    .replaceAll(LINK, "]")
    .toLowerCase()
    .replaceAll(/[^\p{Letter}\p{Number}\s_-]/gu, "")
    .trim()
    .replaceAll(/\s/g, "-");
}

// --- paths --------------------------------------------------------------------------------------------------------------

/**
 * `kv/session.ts`, `README.md`; but nothing in a URL, an absolute path, a pattern or a placeholder. A header without a
 * folder may be the system's.
 */
const FILE_NAME =
  /(?<![\w./:*<>{}$~@-])(?:[\w.][\w.-]*\/)*(?:[\w.-]+\.(?:tsx?|cc|md|mjs)|(?<=\/)[\w.-]+\.(?:h|gyp|gypi))(?![\w/*<{-])/g;
/** `scripts/setup`, `bench/micro/`: starts with a folder of the top level and may lack an extension. */
const FROM_THE_ROOT =
  /(?<![\w./:*<>{}$~@-])(?:src|test|bench|scripts|native|perf-reports|\.ci)\/[\w./-]*(?![\w/*<{$…-])/g;

/** A folder, if it is quoted as code. */
const FOLDER = /(?<=`)(?:[a-z][\w-]*\/)+(?=`)/g;

/** Made by a build or an installation, so absent from a fresh checkout. */
const GENERATED = /(?:^|\/)(?:build|node_modules)\//;
const ENTRANCE = /^(?:docs\/|(?:\w+\/)?README\.md$)/;

function checkPaths(file: string, prose: string, repository: Repository, report: Report): void {
  const folders = file.endsWith("README.md") ? prose.matchAll(FOLDER) : [];
  const names = [...prose.matchAll(FILE_NAME), ...prose.matchAll(FROM_THE_ROOT), ...folders].map(([name]) =>
    name.replace(/[./]+$/, ""),
  );
  for (const name of new Set(names)) {
    if (GENERATED.test(`${name}/`) || isKnown(file, name, repository)) continue;
    report("path", `names ${name}, which is no file of this repository. Name the file that took its place.`);
  }
}

/**
 * A path may start at the folder of the file that names it, or at one above. Comments and the READMEs of rooms may also shorten it, as in
 * `kv/session.ts`. A newcomer reads the other pages first, and must be able to open their paths.
 */
function isKnown(file: string, name: string, repository: Repository): boolean {
  for (let folder = file; folder !== ".";) {
    folder = path.posix.dirname(folder);
    if ([name, `${name}.ts`].some((each) => exists(path.posix.join(folder, each), repository))) return true;
  }
  if (ENTRANCE.test(file) && name.includes("/")) return false;
  for (const known of repository.files) if (`${known}/`.includes(`/${name}/`)) return true;
  return false;
}

function exists(target: string, repository: Repository): boolean {
  if (repository.files.has(target) || target === ".") return true;
  const folder = target.endsWith("/") ? target : `${target}/`;
  for (const known of repository.files) if (known.startsWith(folder)) return true;
  return false;
}

// --- documents and npm scripts ------------------------------------------------------------------------------------------

/** Any name in capitals before a section sign, and the usual names of documents without one. */
const DOCUMENT = /\b([A-Z][A-Z_-]{3,})(?= ?§)|\b(DESIGN|ARCHITECTURE|CONTRIBUTING|ROADMAP)\b(?!\.)/g;

function checkDocuments(prose: string, repository: Repository, report: Report): void {
  for (const [name] of prose.matchAll(DOCUMENT)) {
    if (isKnown("", `${name}.md`, repository)) continue;
    report("document", `refers to ${name}, which is not in this repository. Give the reason itself instead.`);
  }
}

function checkNpmScripts(prose: string, repository: Repository, report: Report): void {
  for (const [, name = ""] of prose.matchAll(/\bnpm run (?:--?[\w-]+ )*([a-z][\w:-]*)/g)) {
    if (repository.npmScripts.has(name)) continue;
    report("script", `names \`npm run ${name}\`, but package.json has no such script.`);
  }
}
