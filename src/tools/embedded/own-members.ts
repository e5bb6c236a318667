// A spread, `Object.assign` and JSON copy only own properties, and the getters of a class are none. A copy without `url` would make
// `new Redis(copy.url)` connect to port 6379, which may be the developer's own Redis.
import type { BasaltFailure } from "./entry";

const ADDRESSES = ["url", "connection", "dynamoDbEndpoint", "ports", "dataDir", "pid"] as const;

/**
 * Makes the addresses and the further getters own properties. They stay getters, so they follow a restart, and `console.log` shows no password.
 * The address of a closed port is left out, or it would make every copy throw.
 */
export function exposeGetters(target: object, ...further: readonly string[]): void {
  for (const name of [...ADDRESSES, ...further]) {
    const get = (): unknown => Reflect.get(Object.getPrototypeOf(target) as object, name, target);
    try {
      get();
      Object.defineProperty(target, name, { get, enumerable: true, configurable: true });
    } catch (error) {
      if ((error as BasaltFailure).code !== "PORT_CLOSED") throw error;
    }
  }
}
