// `basalt import` and `basalt export` with their code already loaded, because Jest cannot run `import()`.
import * as runs from "../../../src/cli/transfer/runs";
import { exportCommand, importCommand } from "../../../src/cli/transfer/transfer";

const loadRuns = (): Promise<typeof runs> => Promise.resolve(runs);

export const IMPORT = importCommand(undefined, loadRuns);
export const EXPORT = exportCommand(loadRuns);
