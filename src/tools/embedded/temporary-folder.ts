// A folder that is deleted however the program ends, also by SIGKILL.
//
// A shell, the keeper, makes the folder and waits for the end of its input. The program and each node hold that pipe
// open, so the kernel closes it when the last of them has ended. The keeper also locks its folder. If it was killed as
// well, the next keeper finds a folder without a lock, and deletes it.
import { spawn } from "node:child_process";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import type { Readable, Writable } from "node:stream";
import { Background } from "./background";
import { failure } from "./messages";

/** A new folder has no lock for a moment. So one without the file `locked` is deleted only when it is old. */
const KEEPER = `
  trap '' HUP INT TERM PIPE
  folder=$(mktemp -d "$1/basalt-temporary-XXXXXXXXXX") || exit
  exec 3<"$folder"
  flock 3 && : >"$folder/locked" && echo "$folder" || { rm -rf "$folder"; exit 1; }
  for other in "$1"/basalt-temporary-??????????; do
    [ -O "$other" ] && [ ! -L "$other" ] && [ -e "$other/locked" ] && flock -n 4 4<"$other" && rm -rf "$other"
  done 2>/dev/null
  find "$1" -maxdepth 1 -name 'basalt-temporary-??????????' -empty -mmin +60 -delete 2>/dev/null
  read -r nothing
  rm -rf "$folder"`;

export class TemporaryFolder {
  private constructor(
    readonly path: string,
    /** The folder stays while a process has this pipe. */
    readonly pipe: Writable,
    private readonly keeper: Background,
    private readonly complaint: Promise<string>,
  ) {}

  static async make(): Promise<TemporaryFolder> {
    // In a session of its own, it survives a signal to the program's process group.
    const child = spawn("/bin/sh", ["-c", KEEPER, "basalt-folder-keeper", resolve(tmpdir())], {
      detached: true,
      cwd: "/",
      env: { PATH: `/usr/bin:/bin:${process.env["PATH"]}` },
    });
    const keeper = new Background(child);
    if (child.pid === undefined) throw noFolder((await keeper.ended)!.message);
    const complaint = keeper.ended.then(collect(child.stderr));
    const made = new Promise<Buffer>((named) => child.stdout.once("data", named));
    const line = await keeper.waitFor(Promise.race([made, complaint]));
    if (typeof line === "string") throw noFolder(line);
    return new TemporaryFolder(line.toString().trimEnd(), child.stdin, keeper, complaint);
  }

  /** All nodes must have ended. */
  async remove(): Promise<void> {
    this.pipe.destroy();
    const complaint = await this.keeper.waitFor(this.complaint);
    if (complaint !== "") throw failure("FOLDER_REMAINS", `${this.path} was not deleted: ${complaint}`);
  }
}

function noFolder(reason: string): Error {
  return failure("NO_FOLDER", `Basalt has no temporary folder: ${reason}`);
}

function collect(stream: Readable): () => string {
  let text = "";
  stream.setEncoding("utf8").on("data", (piece: string) => {
    text += piece;
  });
  return () => text.trim();
}
