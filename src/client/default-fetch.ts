// The global `fetch`, without Node's own time limits. Node gives up after 300 seconds without a reply, but a command may block for an hour.
// Each request has the client's own limit.
import type { Fetch } from "./exchange";

/** Node's `fetch` sends its requests through a dispatcher of undici. A program can replace the global one, for example to use a proxy. */
interface Dispatcher {
  readonly isMockActive?: boolean;
  dispatch(request: object, handler: object): boolean;
}

/** Version 2 takes the handlers of undici 8. */
function globalDispatcher(version: 1 | 2): Dispatcher | undefined {
  return (globalThis as Record<symbol, Dispatcher | undefined>)[
    Symbol.for(`undici.globalDispatcher.${version}`)
  ];
}

const WITHOUT_LIMITS: Dispatcher = {
  get isMockActive() {
    return globalDispatcher(1)?.isMockActive === true;
  },
  dispatch(request, handler) {
    const dispatcher =
      ("onRequestStart" in handler ? globalDispatcher(2) : undefined) ?? globalDispatcher(1)!;
    return dispatcher.dispatch({ ...request, headersTimeout: 0, bodyTimeout: 0 }, handler);
  },
};

export const defaultFetch: Fetch = (url, init) => {
  // The first use of `Headers` loads undici. Browsers have no dispatcher.
  void new Headers();
  const extension: object = globalDispatcher(1) === undefined ? {} : { dispatcher: WITHOUT_LIMITS };
  return globalThis.fetch(url, { ...init, ...extension });
};
