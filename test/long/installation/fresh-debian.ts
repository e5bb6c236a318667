// A minimal Debian 12 in a folder, with this Node.js, its npm, and libatomic, which Node.js needs. Making and entering it needs root.
//
// BASALT_LONG_DEBIAN names a folder that the same `debootstrap` command has filled before. It is then copied.
import { cpSync, existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { checker, run } from "./programs";

/** All processes of a session end with it. */
const ISOLATED = ["unshare", "--pid", "--fork", "--kill-child", "--mount"];
const ENTER = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"';

export function makeDebianWithNode(root: string): void {
  const prepared = process.env["BASALT_LONG_DEBIAN"];
  if (prepared === undefined) {
    const program = checker("debootstrap");
    const environment =
      program === "debootstrap" ? {} : { DEBOOTSTRAP_DIR: join(program, "../../share/debootstrap") };
    run("/", [program, "--variant=minbase", "--include=libatomic1", "bookworm", root], environment);
  } else run("/", ["cp", "--archive", `${prepared}/.`, root]);
  cpSync(process.execPath, join(root, "opt/node/bin/node"));
  // conda-forge's Node.js finds its libraries beside it.
  const libraries = join(process.execPath, "../../lib");
  if (existsSync(join(libraries, "../conda-meta")))
    run("/", ["cp", "--archive", libraries, join(root, "opt/node")]);
  const npm = realpathSync(run("/", ["sh", "-c", "command -v npm"]).trim());
  run("/", ["cp", "--recursive", "--dereference", dirname(dirname(npm)), join(root, "opt/npm")]);
  run("/", ["ln", "--symbolic", "/opt/node/bin/node", join(root, "usr/bin/node")]);
  run("/", ["ln", "--symbolic", "/opt/npm/bin/npm-cli.js", join(root, "usr/bin/npm")]);
}

/** Runs a script in the folder as root, and returns its output. Without a network, it has a loopback of its own. */
export function runInDebian(root: string, script: string, { hasNetwork }: { hasNetwork: boolean }): string {
  const variables = ["HOME=/root", "PATH=/usr/local/bin:/usr/bin:/usr/sbin"];
  const certificates = process.env["NODE_EXTRA_CA_CERTS"];
  if (hasNetwork) {
    for (const file of ["/etc/hosts", "/etc/resolv.conf"])
      cpSync(file, join(root, file), { dereference: true });
    if (certificates !== undefined) {
      cpSync(certificates, join(root, "opt/certificates.pem"), { dereference: true });
      variables.push("NODE_EXTRA_CA_CERTS=/opt/certificates.pem");
    }
  }
  const enter = hasNetwork ? ["sh", "-c", ENTER] : ["--net", "sh", "-c", `ip link set lo up && ${ENTER}`];
  return run("/", [...ISOLATED, ...enter, root, "env", "-i", ...variables, "bash", "-c", script]);
}
