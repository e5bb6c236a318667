// `basalt import` and `basalt export`, for tests that run them in their own process.
import { exportCommand, importCommand } from "../../../src/cli/transfer-commands";

export const IMPORT = importCommand();
export const EXPORT = exportCommand();
