// Errors of users and their rights.
import type { ErrorText } from "./error-text";
import { NOT_INTEGER, each, wrongWords } from "./error-text";

const GENPASS =
  "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096";
const NO_FILE =
  "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration.";

function refused(rule: string, reason: string): ErrorText {
  return {
    request: ["ACL", "SETUSER", "eve", "on", rule],
    text: `ERR Error in ACL SETUSER modifier '${rule}': ${reason}`,
  };
}

const RULES: readonly ErrorText[] = [
  refused("+nosuch", "Unknown command or category name in ACL"),
  refused("+@nosuch", "Unknown command or category name in ACL"),
  refused("nosuch", "Syntax error"),
  refused("~a b", "Syntax error"),
  refused("+config|get|x", "Allowing first-arg of a subcommand is not supported"),
  refused("<absent", "The password you are trying to remove from the user does not exist"),
  refused(
    "#abc",
    "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters",
  ),
  {
    request: "ACL SETUSER eve ~* ~a",
    text: "ERR Error in ACL SETUSER modifier '~a': Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns",
  },
  {
    request: "ACL SETUSER eve &* &a",
    text: "ERR Error in ACL SETUSER modifier '&a': Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels",
  },
  ...each("ERR Unmatched parenthesis in acl selector starting at '(~a'.", "ACL SETUSER eve (~a +get"),
  ...each("ERR Usernames can't contain spaces or null characters", 'ACL SETUSER "a b"'),
];

/** Every command is sent by a user who may only read keys that begin with a. */
const RESTRICTED = {
  before: ["ACL SETUSER guest reset on nopass +@all -set %R~a* &news", "AUTH guest x"],
} as const;

const DENIED: readonly ErrorText[] = [
  {
    request: "SET a 1",
    text: "NOPERM User guest has no permissions to run the 'set' command",
    ...RESTRICTED,
  },
  {
    request: "GET b",
    text: "NOPERM No permissions to access a key",
    ...RESTRICTED,
  },
  {
    request: "PUBLISH other x",
    text: "NOPERM No permissions to access a channel",
    ...RESTRICTED,
  },
  {
    request: "SORT a BY w_*",
    text: "ERR BY option of SORT denied due to insufficient ACL permissions.",
    ...RESTRICTED,
  },
  {
    request: "SORT_RO a GET w_*",
    text: "ERR GET option of SORT denied due to insufficient ACL permissions.",
    ...RESTRICTED,
  },
];

export const ACCESS_ERRORS: readonly ErrorText[] = [
  ...RULES,
  ...DENIED,
  ...each("ERR The 'default' user cannot be removed", "ACL DELUSER eve default"),
  ...each("ERR User 'nobody' not found", "ACL DRYRUN nobody GET a"),
  ...each("ERR Command 'nosuch' not found", "ACL DRYRUN default nosuch a"),
  ...each(wrongWords("get"), "ACL DRYRUN default GET"),
  ...each(GENPASS, "ACL GENPASS 0", "ACL GENPASS 4097"),
  ...each(NOT_INTEGER, "ACL GENPASS x", "ACL LOG x"),
  ...each(NO_FILE, "ACL LOAD", "ACL SAVE"),
  ...each("ERR Unknown category 'foo'", "ACL CAT foo"),
  ...each("ERR unknown subcommand or wrong number of arguments for 'CAT'. Try ACL HELP.", "ACL CAT a b"),
  ...each("ERR unknown subcommand 'FOO'. Try ACL HELP.", "ACL FOO"),
];
