// One Lua state of the addon, with the buffer through which it exchanges words and replies.
//
// A request of a script is a list of words in this buffer: their number (u32), start and end of each, then the bytes. So
// the words of a called command are read where they lie, as those of a client's command are.
import { RecentTexts, byteString } from "../../../base/primitives/index";
import type { ByteString, SeededRandom } from "../../../base/primitives/index";
import { Arguments } from "../../../formats/resp/index";
import type { ReplyWriter } from "../../../formats/resp/index";
import { ScriptRequest, loadAddon } from "../../../storage/addon/index";
import type { NativeScriptState } from "../../../storage/addon/index";
import { REDIS_VERSION } from "../redis-version";
import { draw48Bits } from "./replay";
import { withoutFirstLine } from "./script-flags";

const EXCHANGE_BYTES = 64 * 1024;
/** Up to this length, copying a reply to the exchange buffer costs less than passing its buffer. */
const COPIED_REPLY_BYTES = 256;
/** Beyond this, a script gets Lua's error "not enough memory". */
const MAX_STATE_BYTES = 512 * 1024 * 1024;
/** A state that has grown beyond this, or keeps more scripts, is not used again. */
const RETAINED_BYTES = 32 * 1024 * 1024;
const RETAINED_SCRIPTS = 5000;
/** A script that allocates much pauses. After other scripts, the memory is measured only now and then. */
const MEASURED_EVERY = 16;
/** A request is the length of its content × this, plus its kind. */
const KINDS = 8;
const NOTHING = Buffer.alloc(0);

/** A script or a library: its name and code. Two objects are never the same code. */
export interface ScriptCode {
  readonly name: ByteString;
  readonly code: ByteString;
}

export class LuaState {
  private readonly native: NativeScriptState;
  private readonly resumeInExchange: (length: number) => number;
  private readonly exchange = Buffer.allocUnsafeSlow(EXCHANGE_BYTES);
  private readonly inExchange: Arguments;
  private readonly compiled = new Set<ByteString>();
  private readonly libraries = new Map<ByteString, ScriptCode>();
  private contentBytes = 0;
  private unmeasuredUses = 0;
  private isSeeded = false;

  constructor() {
    const { ScriptState } = loadAddon();
    this.native = new ScriptState(this.exchange, REDIS_VERSION, MAX_STATE_BYTES);
    this.resumeInExchange = this.native.resumer();
    this.inExchange = wordsIn(this.exchange);
    this.inExchange.recentTexts = new RecentTexts(this.exchange);
  }

  /** The memory of the script's values and of compiled code. */
  get usedBytes(): number {
    return this.native.usedBytes();
  }

  /** Otherwise all states, on all nodes, would draw the same numbers. */
  seedOnce(random: SeededRandom): void {
    if (!this.isSeeded) this.swapRandom(draw48Bits(random));
    this.isSeeded = true;
  }

  /** Sets the state of math.random. Returns the one before. */
  swapRandom(state: number): number {
    return this.native.swapRandom(state);
  }

  /** Call this after each use. */
  isReusable(): boolean {
    if (this.compiled.size > RETAINED_SCRIPTS) return false;
    if (++this.unmeasuredUses < MEASURED_EVERY) return true;
    this.unmeasuredUses = 0;
    return this.usedBytes <= RETAINED_BYTES;
  }

  /** Compiles a script unless that was done before. Returns the error, or an empty string. */
  compile({ name, code }: ScriptCode): string {
    if (this.compiled.has(name)) return "";
    this.unmeasuredUses = MEASURED_EVERY;
    const error = this.native.compile(name, Buffer.from(withoutFirstLine(code), "latin1"));
    if (error === "") this.compiled.add(name);
    return error;
  }

  hasLibrary(library: ScriptCode): boolean {
    return this.libraries.get(library.name) === library;
  }

  // Each of these returns the kind of the next request (ScriptRequest).

  run(name: ByteString, args: Arguments, first: number, keys: number, protocol: 2 | 3): number {
    const { buffer, offsets, count } = args;
    return this.asked(this.native.run(name, buffer, offsets, first, count, keys, protocol));
  }

  load({ name, code }: ScriptCode, isNew: boolean): number {
    this.libraries.delete(name);
    this.unmeasuredUses = MEASURED_EVERY;
    return this.asked(this.native.load(name, Buffer.from(withoutFirstLine(code), "latin1"), isNew));
  }

  /** Call this when `load` has succeeded. */
  loaded(library: ScriptCode): void {
    this.libraries.set(library.name, library);
  }

  callFunction(
    { name: library }: ScriptCode,
    name: ByteString,
    args: Arguments,
    keys: number,
    protocol: 2 | 3,
  ): number {
    const { buffer, offsets, count } = args;
    return this.asked(this.native.callFunction(library, name, buffer, offsets, 3, count, keys, protocol));
  }

  resume(reply: Buffer = NOTHING, start = 0, end = reply.length): number {
    const length = end - start;
    if (length > COPIED_REPLY_BYTES) return this.asked(this.native.resume(reply, start, end));
    const { exchange } = this;
    for (let at = 0; at < length; at++) exchange[at] = reply[start + at]!;
    return this.asked(this.resumeInExchange(length));
  }

  kill(error: string): number {
    return this.asked(this.native.kill(error));
  }

  private asked(request: number): number {
    this.contentBytes = Math.floor(request / KINDS);
    const kind = request % KINDS;
    if (kind === ScriptRequest.pause) this.unmeasuredUses = MEASURED_EVERY;
    return kind;
  }

  /** The words of the last request. Valid until the script goes on. */
  get words(): Arguments {
    const words = this.contentBytes <= EXCHANGE_BYTES ? this.inExchange : wordsIn(this.content());
    words.count =
      words.buffer[0]! | (words.buffer[1]! << 8) | (words.buffer[2]! << 16) | (words.buffer[3]! << 24);
    return words;
  }

  /** Appends the reply of a script that has ended. */
  copyReply(reply: ReplyWriter): void {
    reply.bytesFrom(this.content(), 0, this.contentBytes);
  }

  /** The reply of a script that has ended, as text. */
  get reply(): ByteString {
    return byteString(this.content(), 0, this.contentBytes);
  }

  private content(): Buffer<ArrayBuffer> {
    if (this.contentBytes <= EXCHANGE_BYTES) return this.exchange;
    const content = Buffer.allocUnsafeSlow(this.contentBytes);
    this.native.fetch(content);
    return content;
  }
}

/** Words that lie in `content`, behind their number and their places. */
function wordsIn(content: Buffer<ArrayBuffer>): Arguments {
  const room = Math.floor(content.length / Int32Array.BYTES_PER_ELEMENT) - 1;
  const words = new Arguments(new Int32Array(content.buffer, Int32Array.BYTES_PER_ELEMENT, room));
  words.buffer = content;
  return words;
}
