// Tokens as JWTs. This file loads `jose`, so it is loaded only for the first token.
import { SignJWT, decodeProtectedHeader, errors, jwtVerify } from "jose";
import type { SigningKey } from "./signing-keys";

export interface Claims {
  readonly sub: string;
  /** In seconds since the epoch. */
  readonly iat: number;
  readonly exp: number;
  /** Stands for the user's passwords at the login. */
  readonly pwd: string;
}

const ALGORITHM = "HS256";
const ISSUER = "basalt";

export function sign(claims: Claims, { id, secret }: SigningKey): Promise<string> {
  return new SignJWT({ iss: ISSUER, ...claims })
    .setProtectedHeader({ alg: ALGORITHM, typ: "JWT", kid: String(id) })
    .sign(Buffer.from(secret, "base64"));
}

/** The id of the key that the token claims to be signed with. undefined if it is no token of Basalt. */
export function keyIdOf(token: string): number | undefined {
  try {
    const { kid }: { kid?: unknown } = decodeProtectedHeader(token);
    return typeof kid === "string" && /^[1-9]\d{0,14}$/.test(kid) ? Number(kid) : undefined;
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

export async function verify(
  token: string,
  { secret }: SigningKey,
  nowMs: number,
): Promise<Claims | "expired" | "invalid"> {
  const options = { algorithms: [ALGORITHM], issuer: ISSUER, currentDate: new Date(nowMs) };
  try {
    return (await jwtVerify<Claims>(token, Buffer.from(secret, "base64"), options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JOSEError)) throw error;
    return error instanceof errors.JWTExpired ? "expired" : "invalid";
  }
}
