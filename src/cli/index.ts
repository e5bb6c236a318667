// The public interface of cli/. The program's entry point is main.ts, which is not exported.
export { runCommandLine } from "./command-line";
export { serve } from "./serve";
