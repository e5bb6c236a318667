// Errors of commands on streams.
import type { ErrorText } from "./error-text";
import { NOT_INTEGER, SYNTAX, TIMEOUT_NOT_INTEGER, WRONG_TYPE, each, wrongWords } from "./error-text";

const ID = "ERR Invalid stream ID specified as stream command argument";

const NO_GROUP = "NOGROUP No such key 'x' or consumer group 'nosuch'";
const NO_GROUP_FOR_KEY = "NOGROUP No such consumer group 'nosuch' for key name 'x'";

/** The stream x has the group g. */
const GROUPS: readonly ErrorText[] = [
  ...each(WRONG_TYPE, "XGROUP CREATE s h 0", "XGROUP SETID s g 0", "XGROUP DESTROY s g", "XACK s g 1"),
  ...each(
    WRONG_TYPE,
    "XGROUP CREATECONSUMER s g c",
    "XGROUP DELCONSUMER s g c",
    "XPENDING s g",
    "XINFO STREAM s",
  ),
  ...each(WRONG_TYPE, "XCLAIM s g c 0 1", "XAUTOCLAIM s g c 0 0", "XREADGROUP GROUP g c STREAMS s >"),
  ...each(WRONG_TYPE, "XINFO GROUPS s", "XINFO CONSUMERS s g"),
  ...each(
    ID,
    "XGROUP CREATE x h y",
    "XGROUP SETID x g y",
    "XACK x g y",
    "XPENDING x g y + 1",
    "XAUTOCLAIM x g c 0 y",
  ),
  ...each(ID, "XREADGROUP GROUP g c STREAMS x y", "XCLAIM x g c 0 1 LASTID y"),
  ...each(SYNTAX, "XPENDING x g - +", "XAUTOCLAIM x g c 0 0 FOO", "XREADGROUP GROUP g c FOO STREAMS x >"),
  ...each(NOT_INTEGER, "XPENDING x g - + y", "XPENDING x g IDLE y - + 1", "XGROUP SETID x g 0 ENTRIESREAD y"),
  ...each(NOT_INTEGER, "XINFO STREAM x FULL COUNT y", "XREADGROUP GROUP g c COUNT y STREAMS x >"),
  ...each(NO_GROUP, "XPENDING x nosuch", "XCLAIM x nosuch c 0 1", "XAUTOCLAIM x nosuch c 0 0"),
  ...each(`${NO_GROUP} in XREADGROUP with GROUP option`, "XREADGROUP GROUP nosuch c STREAMS x >"),
  ...each(NO_GROUP_FOR_KEY, "XGROUP SETID x nosuch 0", "XGROUP CREATECONSUMER x nosuch c"),
  ...each(NO_GROUP_FOR_KEY, "XGROUP DELCONSUMER x nosuch c", "XINFO CONSUMERS x nosuch"),
  ...each("BUSYGROUP Consumer Group name already exists", "XGROUP CREATE x g 0"),
  ...each(
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.",
    "XGROUP CREATE nosuch g 0",
    "XGROUP DESTROY nosuch g",
  ),
  ...each("ERR value for ENTRIESREAD must be positive or -1", "XGROUP SETID x g 0 ENTRIESREAD -2"),
  ...each(
    "ERR unknown subcommand or wrong number of arguments for 'CREATE'. Try XGROUP HELP.",
    "XGROUP CREATE x h 0 FOO",
  ),
  ...each(
    "ERR unknown subcommand or wrong number of arguments for 'STREAM'. Try XINFO HELP.",
    "XINFO STREAM x FOO",
    "XINFO STREAM x FULL COUNT",
  ),
  ...each("ERR unknown subcommand 'FOO'. Try XGROUP HELP.", "XGROUP FOO x"),
  ...each("ERR unknown subcommand 'FOO'. Try XINFO HELP.", "XINFO FOO x"),
  ...each("ERR no such key", "XINFO STREAM nosuch", "XINFO GROUPS nosuch", "XINFO CONSUMERS nosuch g"),
  ...each("ERR Missing GROUP option for XREADGROUP", "XREADGROUP COUNT 1 NOACK STREAMS x >"),
  ...each(
    "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.",
    "XREADGROUP GROUP g c STREAMS x $",
  ),
  ...each("ERR Invalid min-idle-time argument for XCLAIM", "XCLAIM x g c y 1"),
  ...each("ERR Invalid min-idle-time argument for XAUTOCLAIM", "XAUTOCLAIM x g c y 0"),
  ...each("ERR Invalid IDLE option argument for XCLAIM", "XCLAIM x g c 0 1 IDLE y"),
  ...each("ERR Invalid TIME option argument for XCLAIM", "XCLAIM x g c 0 1 TIME y"),
  ...each("ERR Invalid RETRYCOUNT option argument for XCLAIM", "XCLAIM x g c 0 1 RETRYCOUNT y"),
  ...each("ERR Unrecognized XCLAIM option 'FOO'", "XCLAIM x g c 0 1 FOO"),
  ...each("ERR COUNT must be > 0", "XAUTOCLAIM x g c 0 0 COUNT 0"),
  ...each(
    "ERR invalid start ID for the interval",
    "XAUTOCLAIM x g c 0 (18446744073709551615-18446744073709551615",
  ),
];

export const STREAM_ERRORS: readonly ErrorText[] = [
  ...GROUPS,
  ...each(
    WRONG_TYPE,
    "XADD s * a b",
    "XLEN s",
    "XRANGE s - +",
    "XREVRANGE s + -",
    "XDEL s 1",
    "XTRIM s MAXLEN 1",
  ),
  ...each(WRONG_TYPE, "XSETID s 1", "XREAD STREAMS s 0", "XREAD BLOCK 1 STREAMS s $"),
  ...each(
    ID,
    "XADD x y a b",
    "XADD x MINID y 9 a b",
    "XRANGE x y +",
    "XRANGE x - y",
    "XREVRANGE x y -",
    "XDEL x y",
  ),
  ...each(ID, "XTRIM x MINID y", "XSETID x y", "XSETID x 9 MAXDELETEDID y", "XREAD STREAMS x y"),
  ...each(wrongWords("xadd"), "XADD x 9 a b c", "XADD x MAXLEN 5 9 a"),
  ...each("ERR The ID specified in XADD must be greater than 0-0", "XADD x 0-0 a b"),
  ...each(
    "ERR The ID specified in XADD is equal or smaller than the target stream top item",
    "XADD x 5-0 a b",
    "XADD x 4-* a b",
  ),
  ...each(
    "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified.",
    "XREADGROUP GROUP g c STREAMS x y >",
  ),
  ...each(
    "ERR The ID specified in XADD is equal or smaller than the target stream top item",
    "XADD highest 7-* a b",
  ),
  ...each(
    "ERR The stream has exhausted the last possible ID, unable to add more items",
    "XADD full * a b",
    "XADD full 9 a b",
  ),
  ...each("ERR invalid start ID for the interval", "XRANGE x (18446744073709551615-18446744073709551615 +"),
  ...each("ERR invalid end ID for the interval", "XRANGE x - (0-0"),
  ...each(SYNTAX, "XRANGE x - + FOO 1", "XTRIM x FOO 1", "XSETID x 9 FOO 1", "XREAD FOO STREAMS x 0"),
  ...each(NOT_INTEGER, "XRANGE x - + COUNT y", "XADD x MAXLEN y 9 a b", "XADD x MAXLEN ~ 1 LIMIT y 9 a b"),
  ...each(NOT_INTEGER, "XTRIM x MAXLEN y", "XSETID x 9 ENTRIESADDED y", "XREAD COUNT y STREAMS x 0"),
  ...each(
    "ERR syntax error, MAXLEN and MINID options at the same time are not compatible",
    "XTRIM x MAXLEN 1 MINID 1",
  ),
  ...each("ERR The MAXLEN argument must be >= 0.", "XTRIM x MAXLEN -1"),
  ...each("ERR The LIMIT argument must be >= 0.", "XTRIM x MAXLEN ~ 1 LIMIT -1"),
  ...each("ERR syntax error, XTRIM must be called with a trimming strategy", "XTRIM x LIMIT 0"),
  ...each("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy", "XTRIM x LIMIT 1"),
  ...each("ERR syntax error, LIMIT cannot be used without the special ~ option", "XTRIM x MAXLEN 1 LIMIT 1"),
  ...each("ERR no such key", "XSETID nosuch 1"),
  ...each("ERR The ID specified in XSETID is smaller than the target stream top item", "XSETID x 4"),
  ...each(
    "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id",
    "XSETID x 9 MAXDELETEDID 10",
  ),
  ...each("ERR entries_added must be positive", "XSETID x 9 ENTRIESADDED -1"),
  ...each(
    "ERR The entries_added specified in XSETID is smaller than the target stream length",
    "XSETID x 9 ENTRIESADDED 0",
  ),
  ...each(
    "ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified.",
    "XREAD STREAMS x y 0",
  ),
  ...each(
    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.",
    "XREAD STREAMS x >",
  ),
  ...each(
    "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.",
    "XREAD GROUP g c STREAMS x 0",
  ),
  ...each(
    "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.",
    "XREAD NOACK STREAMS x 0",
  ),
  ...each(TIMEOUT_NOT_INTEGER, "XREAD BLOCK y STREAMS x 0"),
  ...each("ERR timeout is negative", "XREAD BLOCK -1 STREAMS x 0"),
];
