// The public interface of cli/. The program's entry point is main.ts, which is not exported.
export { runCommandLine } from "./command-line";
export type { CommandLine } from "./command-line";
export { ExitCode, serve } from "./serve";
export type { ProcessPort, ServeOptions } from "./serve";
export type { RunningServer, StartServer } from "./running-server";
export { AdminClient } from "./admin-client";
