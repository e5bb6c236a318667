// Finds out whether a taken port belongs to another Basalt. It reads /proc, so it sees only the processes of this user, unless that is root.
import { readFileSync, readdirSync, readlinkSync } from "node:fs";
import { isIPv4 } from "node:net";

const PROGRAM = /\/src\/(?:cli\/main|server\/(?:process\/)?cores\/core-main)\.js/;
const LISTENING = "0A";

/** Returns sentences about the other Basalt that listens on some of these ports, or undefined if there is none. */
export function runningBasaltOn(host: string, ports: readonly unknown[]): string | undefined {
  const listeners = listeningSockets().filter(
    (each) => ports.includes(each.port) && mayCollide(host, each.host),
  );
  const owners = (listeners.length === 0 ? [] : otherBasalts()).flatMap((pid) => {
    const files = openFilesOf(pid);
    return listeners.filter(({ file }) => files.includes(file)).map(({ port }) => ({ pid, port }));
  });
  if (owners.length === 0) return undefined;
  const listed = (noun: string, plural: string, numbers: readonly number[]): string => {
    const sorted = [...new Set(numbers)].sort((one, other) => one - other);
    return `${sorted.length === 1 ? noun : plural} ${sorted.join(", ")}`;
  };
  const processes = listed(
    "process",
    "processes",
    owners.map(({ pid }) => pid),
  );
  const taken = listed(
    "port",
    "ports",
    owners.map(({ port }) => port),
  );
  return `Basalt is already running on this machine (${processes}), and has the ${taken}. \`basalt status\` shows it. Use it, stop it, or choose other ports.`;
}

/** Nodes on 127.0.0.1 and 127.0.0.2 can have the same ports. `bound` is as /proc shows it: for IPv4, the bytes in reverse, in hexadecimal. */
function mayCollide(host: string, bound: string): boolean {
  if (!isIPv4(host) || host === "0.0.0.0" || /^0+$/.test(bound)) return true;
  return Buffer.from(bound, "hex").reverse().join(".") === host;
}

function listeningSockets(): { readonly host: string; readonly port: number; readonly file: string }[] {
  const lines = ["tcp", "tcp6"].flatMap((name) =>
    unlessGone(() => readFileSync(`/proc/net/${name}`, "utf8").split("\n")),
  );
  // The columns: number, local address, remote address, state, five others, inode.
  return lines
    .map((line) => line.trim().split(/\s+/))
    .filter((columns) => columns[3] === LISTENING)
    .map((columns) => {
      const [host = "", port = ""] = columns[1]!.split(":");
      return { host, port: parseInt(port, 16), file: `socket:[${columns[9]}]` };
    });
}

function otherBasalts(): number[] {
  const pids = unlessGone(() => readdirSync("/proc")).map(Number);
  return pids
    .filter((pid) => Number.isInteger(pid) && pid !== process.pid)
    .filter((pid) => PROGRAM.test(unlessGone(() => [readFileSync(`/proc/${pid}/cmdline`, "utf8")]).join()));
}

function openFilesOf(pid: number): string[] {
  const folder = `/proc/${pid}/fd`;
  return unlessGone(() => readdirSync(folder)).flatMap((name) =>
    unlessGone(() => [readlinkSync(`${folder}/${name}`)]),
  );
}

/** A process may have ended, or belong to another user. Then it cannot be named. */
function unlessGone(read: () => string[]): string[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof Error && "syscall" in error) return [];
    throw error;
  }
}
