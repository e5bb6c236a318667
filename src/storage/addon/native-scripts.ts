// Declares the addon's Lua states. They have nothing to do with storage, but only this room loads the addon.
// src/protocols/redis/scripting is the only caller. native/src/scripts/script-state.h describes how a script runs.
//
// A method that runs a script returns a number: the length of the request's content × 8, plus the kind of the request.
// The content lies in the exchange buffer if it fits there. Otherwise `fetch` copies it.

/** Why a script has stopped. */
export const ScriptRequest = {
  /** It has ended. The content is the reply in RESP. */
  done: 0,
  /** It calls a command, and wants the reply in RESP2. */
  call: 1,
  /** It has run for a while, so that other work may go first. There is no content. */
  pause: 2,
  /** redis.log: the level and the words of the message. */
  log: 3,
  sha1: 4,
  /** redis.acl_check_cmd: the words of a command. */
  checkCommand: 5,
  /** The same as `call`, with a reply in RESP3. */
  callWithResp3: 6,
} as const;

/** Runs one script at a time, and keeps compiled scripts and libraries. */
export interface NativeScriptState {
  /** Returns the error, or an empty string. */
  compile(name: string, code: Uint8Array): string;
  /** Runs a script with the words [first, count) of a command. The first `keys` of them are KEYS, the others ARGV. */
  run(
    name: string,
    bytes: Uint8Array,
    offsets: Int32Array,
    first: number,
    count: number,
    keys: number,
    protocol: number,
  ): number;
  /**
   * Runs the code of a library. The reply lists its functions: name, description or null, flags. A library that `isNew` sees
   * only the globals that Redis shows to it.
   */
  load(library: string, code: Uint8Array, isNew: boolean): number;
  callFunction(
    library: string,
    name: string,
    bytes: Uint8Array,
    offsets: Int32Array,
    first: number,
    count: number,
    keys: number,
    protocol: number,
  ): number;
  /** Continues with the answer to the last request: the bytes [start, end), which are one reply in RESP. */
  resume(reply: Uint8Array, start: number, end: number): number;
  /** Returns a faster `resume`, for a reply of `length` bytes at the start of the exchange buffer. */
  resumer(): (length: number) => number;
  /** Ends the script with an error that it cannot catch. */
  kill(error: string): number;
  /** Sets the state of math.random, which has 48 bits. Returns the one before. */
  swapRandom(state: number): number;
  /** Copies the content of the last request. */
  fetch(target: Uint8Array): void;
  usedBytes(): number;
}

export type NativeScriptStateConstructor = new (
  exchange: Uint8Array,
  /** The version of Redis that scripts see. */
  version: string,
  maxBytes: number,
) => NativeScriptState;
