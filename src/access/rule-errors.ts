// Why a rule for a user is refused, in Redis's words.

export const RULE_UNKNOWN = "Unknown command or category name in ACL";
export const RULE_SYNTAX = "Syntax error";
export const RULE_ALL_KEYS =
  "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns";
export const RULE_ALL_CHANNELS =
  "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels";
export const RULE_NO_PASSWORD = "The password you are trying to remove from the user does not exist";
export const RULE_PASSWORD_HASH =
  "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
export const RULE_FIRST_ARGUMENT = "Allowing first-arg of a subcommand is not supported";
