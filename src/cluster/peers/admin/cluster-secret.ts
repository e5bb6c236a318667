// The cluster secret as gRPC metadata. Calls of administration need it if the cluster has one.
import { createHash, timingSafeEqual } from "node:crypto";
import type { Metadata } from "@grpc/grpc-js";
import { BasaltError } from "../../../base/primitives/index";

export const SECRET_HEADER = "basalt-secret";
/** Tells the audit log that a call comes from the command line. */
export const CLIENT_HEADER = "basalt-client";
/** Tells the admin port which node a call is for. */
export const NODE_HEADER = "basalt-node";

/** gRPC sends other texts only in a different encoding, which people could not enter in their tools. Throws BasaltError BAD_OPTION. */
export function checkSecrets(secrets: ClusterSecrets): void {
  if (secretsOf(secrets).every((secret) => /^([!-~]([ -~]*[!-~])?)?$/.test(secret))) return;
  throw new BasaltError("BAD_OPTION", "The cluster secret may contain only printable ASCII characters.");
}

export interface ClusterSecrets {
  /** "" if the cluster has none. */
  readonly secret: string;
  /** Only while the secret changes. It is accepted, too, and shown to a node that refuses `secret`. */
  readonly previousSecret?: string | undefined;
}

/** In the order in which a caller tries them. */
export function secretsOf({ secret, previousSecret }: ClusterSecrets): string[] {
  return previousSecret === undefined ? [secret] : [secret, previousSecret];
}

/** Adds the secret to `metadata`. */
export function secretMetadata(secret: string, metadata: Metadata): Metadata {
  if (secret !== "") metadata.set(SECRET_HEADER, secret);
  return metadata;
}

export function isAuthorized(metadata: Metadata, secrets: ClusterSecrets): boolean {
  return admitsCaller(String(metadata.get(SECRET_HEADER)[0] ?? ""), secrets);
}

/** Without a secret, it does not matter what an administrator sends. */
export function admitsCaller(given: string, secrets: ClusterSecrets): boolean {
  return secretsOf(secrets).some((secret) => secret === "" || isSameSecret(given, secret));
}

/** Takes the same time wherever the secrets differ. */
export function isSameSecret(one: string, other: string): boolean {
  return timingSafeEqual(hashOf(one), hashOf(other));
}

function hashOf(secret: string): Buffer {
  return createHash("sha256").update(secret).digest();
}
