// undici declares a variable `Buffer`, which Jest passes to every module (jest.config.js). So Node's own loader has to load it. Import
// this file before any that uses undici. It holds no test.
import { runInThisContext } from "node:vm";

const { mainModule } = runInThisContext("process") as { mainModule: NodeJS.Module };

jest.mock("undici", (): unknown => mainModule.require(require.resolve("undici")));
