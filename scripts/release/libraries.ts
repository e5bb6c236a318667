// Finds the shared libraries that a release must bring along, and copies them with their licences.
import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, readFileSync, readdirSync, realpathSync } from "node:fs";
import { basename, join } from "node:path";

/** The C and C++ runtimes. Node.js itself needs them, and one process cannot use two versions. */
const OF_THE_SYSTEM = /^(libc|libm|libdl|librt|libpthread|libgcc_s|libstdc\+\+|ld-linux.*)\.so\b/;
const COMMON_LICENCES = /\/usr\/share\/common-licenses\/[\w+-]+(\.\d+)*/g;

/** `root` is "/" for an installed library, or else a folder of scripts/unpack-packages. */
export interface Library {
  readonly root: string;
  readonly path: string;
}

/** The roots are searched in their order. `machine` is "x86_64" or "aarch64". */
export function findLibrary(name: string, roots: readonly string[], machine: string): Library {
  const folders = ["usr/local/lib", `usr/lib/${machine}-linux-gnu`, `lib/${machine}-linux-gnu`, "usr/lib"];
  const found = roots
    .flatMap((root) => folders.map((folder) => ({ root, path: join(root, folder, name) })))
    .find(({ path }) => existsSync(path));
  if (found === undefined) throw new Error(`The release needs ${name}, which is not installed.`);
  return found;
}

/** The libraries that these files need, directly or not. Unlike `ldd`, this also works for another processor. */
export function neededLibraries(
  files: readonly string[],
  find: (name: string) => Library,
  namesNeededBy: (file: string) => readonly string[] = printNeeded,
): Library[] {
  const found = new Map<string, Library>();
  const visit = (file: string): void => {
    for (const name of namesNeededBy(file)) {
      if (OF_THE_SYSTEM.test(name) || found.has(name)) continue;
      found.set(name, find(name));
      visit(found.get(name)!.path);
    }
  };
  files.forEach(visit);
  return [...found.values()];
}

function printNeeded(file: string): readonly string[] {
  return execFileSync("patchelf", ["--print-needed", file], { encoding: "utf8" }).match(/\S+/g) ?? [];
}

/** Copies a library to `lib/` of the folder, and the licence of its system package to `licenses/`. */
export function bundleLibrary(library: Library, folder: string): void {
  const { root, path } = library;
  const licences = join(folder, "licenses");
  for (const made of [join(folder, "lib"), licences]) mkdirSync(made, { recursive: true });
  copyFileSync(path, join(folder, "lib", basename(path)));
  const copyright = join(root, "usr/share/doc", systemPackageOf(library), "copyright");
  if (!existsSync(copyright)) throw new Error(`${path} cannot be bundled without its licence, ${copyright}.`);
  copyFileSync(copyright, join(licences, `${basename(path)}.txt`));
  // Debian's copyright files only point to the text of a common licence.
  for (const [text] of readFileSync(copyright, "utf8").matchAll(COMMON_LICENCES)) {
    if (existsSync(text)) copyFileSync(text, join(licences, basename(text)));
  }
}

function systemPackageOf({ root, path }: Library): string {
  if (root !== "/") {
    const lists = join(root, "lists");
    const line = `/${basename(realpathSync(path))}\n`;
    const name = readdirSync(lists).find((each) => readFileSync(join(lists, each), "utf8").includes(line));
    if (name === undefined) throw new Error(`No package in ${lists} has ${path}.`);
    return name;
  }
  // dpkg knows a file under /lib or under /usr/lib, although both are one folder.
  const pattern = `*${realpathSync(path).replace(/^\/usr/, "")}`;
  const answer = execFileSync("dpkg", ["--search", pattern], { encoding: "utf8" });
  return answer.slice(0, answer.indexOf(":"));
}
