// The Jest environment of all tests. They run with the real globals of their worker process, as the product does.
//
// Jest's own environment gives each file a new context. There, each use of a global is slow, and all modules are loaded and
// optimized anew. That took more time than the tests. This one instead puts back what a file may have changed.
import { ModernFakeTimers } from "@jest/fake-timers";
import { ModuleMocker } from "jest-mock";

type ProjectConfig = ConstructorParameters<typeof ModernFakeTimers>[0]["config"];

/** Jest keeps the state of a file's tests in global symbols with these descriptions. */
const STATE_OF_A_FILE = ["JEST_STATE_SYMBOL", "EVENT_HANDLERS", "TEST_TIMEOUT_SYMBOL"];

export default class SharedEnvironment {
  readonly global = globalThis;
  readonly moduleMocker = new ModuleMocker(globalThis);
  readonly fakeTimersModern: ModernFakeTimers;
  private readonly variables = { ...process.env };
  private readonly console = console;
  private readonly exit: unknown = Reflect.get(process, "exit");
  private readonly exitCode = process.exitCode;
  private readonly exitListeners = process.listeners("exit");

  constructor({ projectConfig }: { readonly projectConfig: ProjectConfig }) {
    this.fakeTimersModern = new ModernFakeTimers({ config: projectConfig, global: globalThis });
  }

  /** Jest demands this method, but only its own runtime calls it. */
  getVmContext(): null {
    return null;
  }

  setup(): void {
    // Jest has set 100, and each assertion records a stack.
    Error.stackTraceLimit = 20;
  }

  teardown(): void {
    this.fakeTimersModern.dispose();
    this.moduleMocker.restoreAllMocks();
    for (const name of Object.keys(process.env)) delete process.env[name];
    Object.assign(process.env, this.variables);
    Object.assign(process, { exit: this.exit, exitCode: this.exitCode });
    for (const listener of process.listeners("exit"))
      if (!this.exitListeners.includes(listener)) process.off("exit", listener);
    globalThis.console = this.console;
    for (const symbol of Object.getOwnPropertySymbols(globalThis))
      if (STATE_OF_A_FILE.includes(symbol.description ?? "")) Reflect.deleteProperty(globalThis, symbol);
  }
}
