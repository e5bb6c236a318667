// Roles govern the control plane. Access to data follows a user's ACL rules alone.

export const ROLES = ["admin", "operator", "viewer"] as const;
export type Role = (typeof ROLES)[number];

/** `login` is the right of every user. */
export const RIGHTS = ["login", "view", "operate", "administer"] as const;
export type Right = (typeof RIGHTS)[number];

const HOLDERS: Readonly<Record<Exclude<Right, "login">, readonly Role[]>> = {
  view: ["admin", "operator", "viewer"],
  operate: ["admin", "operator"],
  administer: ["admin"],
};

export function rolesWith(right: Exclude<Right, "login">): readonly Role[] {
  return HOLDERS[right];
}

export function grants(roles: readonly Role[], right: Right): boolean {
  return right === "login" || HOLDERS[right].some((role) => roles.includes(role));
}
