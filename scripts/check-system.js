// Says on which systems Basalt runs, and what to do on others. npm runs this first, because the other scripts need Bash and Linux.
"use strict";
const { readFileSync } = require("node:fs");

const LEAST_NODE = 26;
const CONTAINER = "in a container from the image node:26";
const SYSTEMS = {
  darwin: ["macOS", `Run it in a Linux virtual machine, or ${CONTAINER}.`],
  win32: ["Windows", `Run it in WSL 2 with Ubuntu 24.04, or ${CONTAINER}.`],
  musl: ["Linux with musl, such as Alpine", `Run it on Debian or Ubuntu, or ${CONTAINER}.`],
};

/** Node's diagnostic report has the same answer, but it can take seconds. */
function usesMusl() {
  try {
    return readFileSync("/proc/self/maps", "latin1").includes("/ld-musl-");
  } catch {
    return process.report.getReport().header.glibcVersionRuntime === undefined;
  }
}

/** Returns one line, or undefined on a supported system. */
function whyUnsupported(system = process.platform === "linux" && usesMusl() ? "musl" : process.platform) {
  const { arch, versions } = process;
  if (Number.parseInt(versions.node, 10) < LEAST_NODE)
    return `Basalt needs Node.js ${LEAST_NODE} or later, but this is ${versions.node}. Install a later version first.`;
  if (system === "linux" && (arch === "x64" || arch === "arm64")) return undefined;
  const [name, advice] = SYSTEMS[system] ?? [
    `${system} on ${arch}`,
    "Run it on such a machine, and connect to it.",
  ];
  return `Basalt runs on Linux with glibc, on x86-64 or ARM64, but this is ${name}. ${advice}`;
}

exports.whyUnsupported = whyUnsupported;

if (require.main === module && whyUnsupported() !== undefined) {
  console.error(whyUnsupported());
  process.exitCode = 1;
}
