// Keeps a group busy: whenever a long write ends, the next one is waiting already.
import type { Evaluator, Steps } from "../../../../src/database/kv/index";

/** Begins the first write. The returned function ends the present one and lets the next one begin. */
export function endlessLongWrites({ longWrites }: Evaluator): () => void {
  let endWrite = (): void => undefined;
  const queueWrite = (): void =>
    longWrites.run(
      function* (): Steps {
        yield (resume) => {
          endWrite = resume;
        };
      },
      () => undefined,
    );
  queueWrite();
  return () => {
    queueWrite();
    endWrite();
  };
}
