// Checkpoints: copies of the data directory, made while the node works.
//
// During the copy, no group reports entries as persisted, so the raft host does not compact the log. Otherwise the copied log
// could begin after the end of the copied data, and a node could not start from the copy.
import { join } from "node:path";
import { BasaltError, assert } from "../../../base/primitives/index";
import type { NativeEngine } from "../../addon/index";
import { namesIn } from "../../../base/config/index";
import type { AddLoad } from "./native-snapshots";

const NAME = /^[A-Za-z0-9-]+$/;

/** `persisted` has the indexes that were held back, by group. */
type Made = (failure: BasaltError | undefined, persisted: ReadonlyMap<number, number>) => void;

export class NativeCheckpoints {
  /** Only while a checkpoint is made. */
  private held: Map<number, number> | undefined;

  constructor(
    private readonly directory: string,
    private readonly engine: NativeEngine,
    private readonly addLoad: AddLoad,
  ) {}

  make(name: string, kept: number, done: Made): void {
    assert(this.held === undefined, "one checkpoint is made at a time");
    assert(NAME.test(name), "a checkpoint's name is a plain file name");
    const held = new Map<number, number>();
    const load = this.addLoad((packed) => {
      this.held = undefined;
      const [code = "", message = ""] = packed.toString("utf8").split("\n", 2);
      done(code === "" ? undefined : new BasaltError(code, message), held);
    });
    if (load === undefined) return;
    this.held = held;
    this.engine.checkpoint(load, name, kept);
  }

  /** Whether the report that a group has persisted its entries up to `index` has to wait. */
  holds(group: number, index: number): boolean {
    this.held?.set(group, index);
    return this.held !== undefined;
  }

  names(): string[] {
    return namesIn(join(this.directory, "checkpoints"))
      .filter((name) => NAME.test(name))
      .sort();
  }
}
