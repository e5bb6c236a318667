// The URL of a catalog mirror. It may hold a password, so the whole option counts as a secret.
import { checkedTextKind } from "./option-kinds";

export interface MirrorUrl {
  readonly scheme: string;
  readonly user: string;
  readonly password: string;
  /** Each with its port, if one is given. */
  readonly hosts: readonly string[];
  readonly path: string;
  /** The URL without user, password and parameters. */
  readonly name: string;
}

/** A password with a plain / or @ does not match. Otherwise a part of it could pass for a host, and reach the log. */
const URL_PARTS =
  /^(etcds?|postgres(?:ql)?):\/\/(?:([^:@/?#]*)(?::([^@/?#]*))?@)?([^@/?#]*)(\/[^@?#]*)?(\?[^@#]*)?$/;
const HOST = /^(?:[\w.-]+|\[[0-9A-Fa-f:.]+\])(?::\d{1,5})?$/;

/** undefined if the text is no such URL. */
export function mirrorUrlOf(text: string): MirrorUrl | undefined {
  const [, scheme, user = "", password = "", list = "", path = "", parameters] = URL_PARTS.exec(text) ?? [];
  const hosts = list.split(",");
  if (scheme === undefined || !hosts.every((host) => HOST.test(host))) return undefined;
  if (scheme.startsWith("etcd") ? parameters !== undefined : hosts.length > 1) return undefined;
  try {
    const name = `${scheme}://${list}${path}`;
    return {
      scheme,
      user: decodeURIComponent(user),
      password: decodeURIComponent(password),
      hosts,
      path,
      name,
    };
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    return undefined;
  }
}

const EXPECTED =
  "etcd://HOST:PORT,…/PREFIX or postgres://USER:PASSWORD@HOST:PORT/DATABASE, with special characters percent-encoded";

/** Without a mirror, the text is empty. */
export const mirrorKind = {
  ...checkedTextKind("URL", (text) => text === "" || mirrorUrlOf(text) !== undefined, EXPECTED),
  isSecret: true,
};
