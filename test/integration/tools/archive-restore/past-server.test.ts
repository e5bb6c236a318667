// The private server from which an undo reads the past.
import type { NativeStorage } from "../../../../src/storage/engine/native/native-storage";
import { withPastServer } from "../../../../src/tools/archive-restore/undo/past-data";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

test("a failure of the storage ends a reader of the past that would wait for ever", async () => {
  const directory = temporaryDirectory("past");
  const failure = new Error("The disk has failed.");
  const reading = withPastServer(
    { directory: directory.path, momentMs: Date.now() },
    "redisPort",
    ({ storage }) => {
      (storage as NativeStorage)["listener"]!.failed(failure);
      return new Promise(() => undefined);
    },
  );
  await expect(reading.finally(directory.remove)).rejects.toThrow(failure.message);
});
