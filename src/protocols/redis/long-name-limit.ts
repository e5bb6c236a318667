// V8 does not hash a string of 16 KiB or more, but uses its length. So a Map compares such a name with all others of that length, and
// 3,000 of them take a minute. Their number is therefore limited where a client can make the server remember names.

export const LONG_NAME_BYTES = 16_384;
export const MAX_LONG_NAMES = 256;
