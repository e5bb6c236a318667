// Reads the files of certificates and keys, and finds out whether they can work together. So a wrong file is reported at the
// start of the node, and not by each client.
import { X509Certificate, createPrivateKey } from "node:crypto";
import type { KeyObject } from "node:crypto";
import { readFileSync } from "node:fs";
import { errorText } from "../../primitives/index";
import { utf8Of } from "../parsing/file-text";
import { badOption } from "../parsing/sources";

/** The certificate that a server or client shows to the other side, and its key. In PEM. */
export interface OwnCertificate {
  /** The certificate, with intermediate ones behind it if there are any. */
  readonly certificate: Buffer;
  readonly key: Buffer;
  /** Calls `listener` whenever these fields have new contents. Missing if they never change. */
  readonly whenRenewed?: (listener: () => void) => void;
}

/** Of a port for clients. */
export interface TlsCertificates extends OwnCertificate {
  /** The authority of client certificates. Without it, clients are not asked for one. */
  readonly clientAuthority: Buffer | undefined;
  readonly needsClientCertificate: boolean;
  /** The field of a client's certificate that names its user. Only the port for Redis clients reads it. */
  readonly userField?: "CN" | "URI" | undefined;
}

export interface TlsFiles extends OwnCertificate {
  readonly authority: Buffer;
}

/** The files of the gRPC port, and of its clients. */
export interface TlsPaths {
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly tlsCa?: string | undefined;
}

/** Returns undefined if no path is given. Throws BAD_OPTION if the files cannot work together at the time `nowMs`. */
export function readTlsFiles({ tlsCert, tlsKey, tlsCa }: TlsPaths, nowMs: number): TlsFiles | undefined {
  if (tlsCert === undefined && tlsKey === undefined && tlsCa === undefined) return undefined;
  if (tlsCert === undefined || tlsKey === undefined || tlsCa === undefined) {
    throw badOption("--tls-cert, --tls-key and --tls-ca belong together: give all three.");
  }
  const own = readOwnCertificate("--tls", tlsCert, tlsKey, nowMs);
  const authority = readAuthority("--tls-ca", tlsCa)!;
  const chain = certificatesIn("--tls-cert", tlsCert, own.certificate);
  if (!isIssuedBy(chain[0]!, chain, certificatesIn("--tls-ca", tlsCa, authority))) {
    throw badOption(`The certificate ${tlsCert} was not issued by the authority ${tlsCa}.`);
  }
  return { ...own, authority };
}

/** `prefix` begins the names of both options. Throws BAD_OPTION if the key does not belong to the certificate, or if that has expired. */
export function readOwnCertificate(
  prefix: string,
  certificate: string,
  key: string,
  nowMs: number,
): OwnCertificate {
  const files = { certificate: read(`${prefix}-cert`, certificate), key: read(`${prefix}-key`, key) };
  const [own] = certificatesIn(`${prefix}-cert`, certificate, files.certificate);
  if (own?.checkPrivateKey(keyIn(key, files.key)) !== true) {
    throw badOption(`The key ${key} does not belong to the certificate ${certificate}.`);
  }
  if (Date.parse(own.validTo) <= nowMs) {
    throw badOption(`The certificate ${certificate} has expired: it was valid until ${own.validTo}.`);
  }
  return files;
}

/** The certificates of authorities, if the option names a file. Throws BAD_OPTION if that has none. */
export function readAuthority(option: string, path: string | undefined): Buffer | undefined {
  if (path === undefined) return undefined;
  const authority = read(option, path);
  certificatesIn(option, path, authority);
  return authority;
}

/** When each certificate in the contents of a file expires, in milliseconds since the epoch. */
export function validityEndsOf(option: string, pem: Buffer): number[] {
  return certificatesIn(option, "in use", pem).map(({ validTo }) => Date.parse(validTo));
}

function read(option: string, path: string): Buffer {
  try {
    return utf8Of(readFileSync(path));
  } catch (error) {
    throw badOption(`The file of ${option} cannot be read: ${errorText(error)}.`, error);
  }
}

function certificatesIn(option: string, path: string, pem: Buffer): readonly X509Certificate[] {
  const blocks = pem.toString("latin1").match(/-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----/g);
  try {
    if (blocks !== null) return blocks.map((block) => new X509Certificate(block));
  } catch (error) {
    throw badOption(`The file ${path} of ${option} has an invalid certificate: ${errorText(error)}.`, error);
  }
  throw badOption(`The file ${path} of ${option} has no certificate in PEM format.`);
}

function keyIn(path: string, pem: Buffer): KeyObject {
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw badOption(`The file ${path} has no private key in PEM format without a passphrase.`, error);
  }
}

/** Follows the chain from a certificate to one of the authorities. */
function isIssuedBy(
  certificate: X509Certificate,
  chain: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): boolean {
  const signs = (issuer: X509Certificate): boolean =>
    certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
  if (authorities.some(signs)) return true;
  const next = chain.find((each) => each !== certificate && signs(each));
  const rest = chain.filter((each) => each !== certificate);
  return next !== undefined && isIssuedBy(next, rest, authorities);
}
