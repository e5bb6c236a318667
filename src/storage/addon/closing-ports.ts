// Closes the ports and connections of a server's process before it ends. With a frozen disk, the end itself may never come.
import { loadAddon } from "./native-addon";
import type { SystemCalls } from "./native-addon";

const watching: { system?: SystemCalls } = {};

/** Call this before the first port opens. It covers every exit, and every fatal signal but SIGKILL. */
export function closePortsAtEnd(): void {
  const { system } = loadAddon();
  system.watchSockets();
  watching.system = system;
  // Other listeners write the last lines of the log, or never return.
  process.prependListener("exit", closePorts);
}

/** For a process that has decided to end, and may still wait for the disk on its way. Does nothing without `closePortsAtEnd`. */
export function closePorts(): void {
  watching.system?.shutDownSockets();
}
