// Makes a measured process load addons that count for gcov, and single modules in place of the two bundles of ../bundle-server.mjs.
// A bundle has no source map, and its stored bytecode has no counters.
import Module, { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import vm from "node:vm";
import { NATIVE_BUILD, ROOT } from "./places";

const COMPILED = join(ROOT, "build", "src");
const load = createRequire(__filename);

function useCountingAddons(): void {
  const dlopen = process.dlopen.bind(process);
  process.dlopen = (module, path, ...flags) => {
    const isOurs = dirname(path) === join(ROOT, "native", "build", "Release");
    dlopen(module, isOurs ? join(NATIVE_BUILD, "Release", basename(path)) : path, ...flags);
  };
}

/** The part of `start()` that runs in the user's process. */
function unbundleStart(): void {
  const loader = Module as unknown as { _resolveFilename: (request: string, ...rest: unknown[]) => string };
  const { _resolveFilename: resolve } = loader;
  const bundle = join(COMPILED, "tools/node_modules/embedded.js");
  loader._resolveFilename = (request, ...rest) =>
    request === bundle ? join(COMPILED, "tools/embedded/index.js") : resolve.call(Module, request, ...rest);
}

/** The server of `start()`. src/cli/embedded-loader.ts expects a function that returns the bundle's exports. */
function unbundleServer(): void {
  const bundle = join(COMPILED, "cli", "embedded-bundle.js");
  class Script extends vm.Script {
    constructor(code: string, options?: vm.ScriptOptions) {
      super(code, options);
      if (options?.filename === bundle)
        this.runInThisContext = () => (): unknown => load(join(COMPILED, "cli", "embedded-main.js"));
    }
  }
  Object.assign(vm, { Script });
}

export function useMeasurableCode(): void {
  useCountingAddons();
  unbundleStart();
  unbundleServer();
}
