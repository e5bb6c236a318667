// Is loaded into each server of the hammer. On request, a thread of its own prints the JavaScript stack of the main
// thread to standard error. So the report of a hang names the code, even if the hang never comes again.
//
// The request is a file, because a server that hangs handles no signal. No debugger is attached before it.
import { existsSync, writeSync } from "node:fs";
import { Session } from "node:inspector";
import { Worker, isMainThread, workerData } from "node:worker_threads";

const POLL_MS = 200;
/** Several stacks tell a loop from its callees. */
const STACKS = 3;
const FRAMES = 10;
const STANDARD_ERROR = 2;

function awaitRequest(requestFile: string): void {
  const timer = setInterval(() => {
    if (!existsSync(requestFile)) return;
    clearInterval(timer);
    printStacks();
  }, POLL_MS);
}

function printStacks(): void {
  const session = new Session();
  session.connectToMainThread();
  const files = new Map<string, string>();
  let left = STACKS;
  session.on("Debugger.scriptParsed", ({ params }) => files.set(params.scriptId, params.url));
  session.on("Debugger.paused", ({ params }) => {
    const lines = params.callFrames.slice(0, FRAMES).map(({ functionName, location }) => {
      const file = files.get(location.scriptId)?.replace(/.*\/build\//, "");
      return `  at ${functionName} (${file}:${location.lineNumber + 1})\n`;
    });
    writeSync(STANDARD_ERROR, `The main thread is\n${lines.join("")}`);
    left--;
    session.post("Debugger.resume");
  });
  session.post("Debugger.enable");
  const timer = setInterval(() => {
    if (left > 0) return session.post("Debugger.pause");
    clearInterval(timer);
    session.disconnect();
  }, POLL_MS);
}

const requestFile = isMainThread ? process.env["HAMMER_STACK_REQUEST"] : undefined;
const given = workerData as { readonly requestFile?: string } | null;
if (requestFile !== undefined) new Worker(__filename, { workerData: { requestFile }, env: {} }).unref();
else if (given?.requestFile !== undefined) awaitRequest(given.requestFile);
