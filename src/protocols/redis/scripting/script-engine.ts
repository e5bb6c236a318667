// The scripts of a server: those that clients have sent, those that run at present, and the Lua states that run them.
//
// A state runs one script at a time. Most scripts end within a turn, so one state serves them all. A script that waits
// keeps its state, and others get another one.
import type { ByteString, Clock } from "../../../base/primitives/index";
import type { LiveSettings } from "../../../database/facade/index";
import type { Arguments } from "../../../formats/resp/index";
import type { InnerCall } from "../accounting/command-accounting";
import { FunctionLibraries } from "./function-libraries";
import { LuaState } from "./lua-state";
import type { ScriptCode } from "./lua-state";
import type { KillableScript, Replay } from "./replay";
import { scriptFlagsOf } from "./script-flags";
import type { ScriptFlags } from "./script-flags";
import { hash } from "node:crypto";

/** Scripts that clients sent with EVAL. Beyond either limit the oldest is forgotten, so that EVALSHA asks for it again. */
const MAX_SCRIPTS = 5000;
const MAX_SCRIPT_BYTES = 64 * 1024 * 1024;
/** Idle states that are kept. */
const MAX_IDLE_STATES = 4;

export interface Script extends ScriptCode, ScriptFlags {}

export interface RunningScript extends KillableScript {
  readonly name: ByteString;
  readonly state: LuaState;
  readonly args: Arguments;
  readonly startedMs: number;
  readonly calls: InnerCall[];
}

/** Writes a message of redis.log; `level` is 0 (debug) to 3 (warning). */
export type ScriptLog = (level: number, text: string) => void;

export class ScriptEngine {
  readonly libraries = new FunctionLibraries();
  /** Usually one at most. A `Set` would rebuild its table for each script. */
  readonly running: RunningScript[] = [];
  /** Commands whose scripts were taken back, and will run again. */
  readonly interrupted = new Set<Replay>();
  private readonly idle: LuaState[] = [];
  /** By name, which is the SHA-1 digest of the code. The first one was used least recently. */
  private readonly scripts = new Map<ByteString, Script>();
  private readonly byCode = new Map<ByteString, Script>();
  private codeBytes = 0;
  /** The script that `named` has found last. Most calls in a row are of the same script. */
  private last: Script | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly settings: LiveSettings,
    readonly log: ScriptLog,
  ) {}

  // ── Known scripts ─────────────────────────────────────────────────────────────────────────────────────────────────

  get scriptCount(): number {
    return this.scripts.size;
  }

  get scriptBytes(): number {
    return this.codeBytes;
  }

  /** The memory of all Lua states. */
  get stateBytes(): number {
    let bytes = 0;
    for (const state of this.idle) bytes += state.usedBytes;
    for (const { state } of this.running) bytes += state.usedBytes;
    return bytes;
  }

  /** The script with this digest in lower case, if the server remembers it. */
  known(name: ByteString): Script | undefined {
    return this.scripts.get(name);
  }

  /** The same for the digest in an argument, in any case. */
  named(args: Arguments, at: number): Script | undefined {
    if (this.last === undefined || !args.is(at, this.last.name))
      this.last = this.known(args.string(at).toLowerCase());
    return this.last;
  }

  /** The script with this code, which may be new. Returns the text of an error if its first line is wrong. */
  scriptOf(code: ByteString): Script | string {
    const known = this.byCode.get(code);
    if (known !== undefined) return known;
    const flags = scriptFlagsOf(code);
    if (typeof flags === "string") return flags;
    return { name: hash("sha1", Buffer.from(code, "latin1")), code, ...flags };
  }

  /** Remembers a script that has been compiled. */
  remember(script: Script): void {
    if (script === this.last || this.scripts.has(script.name)) return;
    this.scripts.set(script.name, script);
    this.byCode.set(script.code, script);
    this.codeBytes += script.code.length;
    for (const oldest of this.scripts.values()) {
      if (this.scripts.size <= MAX_SCRIPTS && this.codeBytes <= MAX_SCRIPT_BYTES) return;
      this.forget(oldest);
    }
  }

  private forget(script: Script): void {
    this.last = undefined;
    this.scripts.delete(script.name);
    this.byCode.delete(script.code);
    this.codeBytes -= script.code.length;
  }

  forgetAll(): void {
    this.last = undefined;
    this.scripts.clear();
    this.byCode.clear();
    this.codeBytes = 0;
    this.idle.length = 0;
  }

  // ── Running scripts ───────────────────────────────────────────────────────────────────────────────────────────────

  begin(kind: "script" | "function", name: ByteString, args: Arguments): RunningScript {
    const running: RunningScript = {
      kind,
      name,
      args,
      state: this.idle.pop() ?? new LuaState(),
      startedMs: this.clock.monotonicMs(),
      calls: [],
      killedBy: undefined,
    };
    this.running.push(running);
    return running;
  }

  /** The state of the script is free again. */
  end(script: RunningScript): void {
    const last = this.running.pop()!;
    if (last !== script) this.running[this.running.indexOf(script)] = last;
    if (this.idle.length < MAX_IDLE_STATES && script.state.isReusable()) this.idle.push(script.state);
  }

  /** The scripts that SCRIPT KILL can end. */
  get killable(): readonly KillableScript[] {
    return [...this.running, ...[...this.interrupted].flatMap(({ scripts }) => [...scripts.values()])];
  }

  /** The kind of a script that has run for so long that clients who would wait for it get an error. */
  get busyWith(): "script" | "function" | undefined {
    if (this.running.length === 0) return undefined;
    const since = this.clock.monotonicMs() - this.settings.busyReplyMs;
    for (const { startedMs, kind } of this.running) if (startedMs < since) return kind;
    return undefined;
  }

  /** Compiles a script in an idle state. Returns the error, or an empty string. */
  check(script: Script): string {
    const state = this.idle.pop() ?? new LuaState();
    const error = state.compile(script);
    if (state.isReusable()) this.idle.push(state);
    return error;
  }
}
