// Starts this process again instead of letting it end. It keeps its id and its standard streams, so a supervisor notices nothing.
//
// A storage that has failed ends the process in many ways, also by an exception in a timer. All of them pass the event `exit`. A new
// program image leaves no timer, socket or thread of the old node behind.
import { loadAddon } from "../../../storage/addon/index";
import { CoreExit } from "../cores/calls";

export class ProcessRestart {
  /** The operator wants the process to end. */
  isStopping = false;
  private isWanted = false;
  private readonly command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];

  /** From now on, SIGTERM and SIGINT set `isStopping`. */
  watchSignals(): void {
    for (const signal of ["SIGTERM", "SIGINT"]) {
      if (!process.listeners(signal as NodeJS.Signals).includes(this.stop)) process.on(signal, this.stop);
    }
  }

  /** If the process ends with an error, it starts again. */
  afterFailure(isCore: boolean): void {
    if (this.isWanted) return;
    this.isWanted = true;
    this.watchSignals();
    process.on("exit", (code) => {
      if (code === 0 || this.isStopping) return;
      // A new program image would have no channel to the supervisor of the cores.
      if (isCore) process.exitCode = CoreExit.startAgain;
      else loadAddon().system.execute(this.command);
    });
  }

  readonly stop = (): void => {
    this.isStopping = true;
  };
}
