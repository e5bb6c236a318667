// The files of --tls-ca, --tls-cert and --tls-key, for commands that connect to a Redis or HTTP port.
import { readFileSync } from "node:fs";
import { errorText } from "../../primitives/index";
import { badOption } from "../parsing/sources";
import { utf8Of } from "../parsing/file-text";

/** The contents of the files that TLS needs, in PEM. */
export interface Certificates {
  readonly ca: Buffer | undefined;
  readonly cert: Buffer | undefined;
  readonly key: Buffer | undefined;
}

export interface CertificatePaths {
  readonly tlsCa: string | undefined;
  readonly tlsCert: string | undefined;
  readonly tlsKey: string | undefined;
}

export function readCertificates({ tlsCa, tlsCert, tlsKey }: CertificatePaths): Certificates {
  return { ca: contentOf(tlsCa), cert: contentOf(tlsCert), key: contentOf(tlsKey) };
}

function contentOf(path: string | undefined): Buffer | undefined {
  if (path === undefined) return undefined;
  try {
    return utf8Of(readFileSync(path));
  } catch (error) {
    throw badOption(`The file ${path} cannot be read: ${errorText(error)}.`);
  }
}
