// Malformed commands on consumer groups, and some right ones that they need. None of them waits longer than a few milliseconds.
import type { ByteString } from "../../../src/base/primitives/index";
import { commandsIn } from "./malformed-streams";

export const MALFORMED_GROUP_COMMANDS: readonly (readonly ByteString[])[] = commandsIn(`
  DEL m:x m:y
  XADD m:x 1-1 a b
  XADD m:x 2-1 a b
  XADD m:x 3-1 a b
  XGROUP CREATE m:x g $
  XREADGROUP GROUP g new STREAMS m:x >
  XINFO GROUPS m:x
  XREADGROUP GROUP g new2 STREAMS m:x 0
  XINFO GROUPS m:x
  XGROUP CREATE m:x g 0
  XGROUP CREATE m:x g
  XGROUP CREATE m:x h x
  XGROUP CREATE m:x h 0 FOO
  XGROUP CREATE m:x h 0 ENTRIESREAD
  XGROUP CREATE m:x h 0 ENTRIESREAD x
  XGROUP CREATE m:x h 0 ENTRIESREAD -2
  XGROUP CREATE m:x h 0 ENTRIESREAD -1 MKSTREAM
  XGROUP CREATE m:y h 0
  XGROUP CREATE m:y h x
  XGROUP CREATE m:y h x MKSTREAM
  XGROUP CREATE m:y h $ MKSTREAM ENTRIESREAD 5
  XGROUP CREATE s:0 h $
  XGROUP CREATE s:0 h $
  XGROUP CREATE s:0 h x MKSTREAM
  XGROUP SETID m:x g
  XGROUP SETID m:x g x
  XGROUP SETID m:x nog x
  XGROUP SETID m:x nog 0
  XGROUP SETID m:x g 0 ENTRIESREAD 5
  XGROUP SETID m:x g 0 ENTRIESREAD 5 ENTRIESREAD 5
  XGROUP CREATE m:x h 0 ENTRIESREAD 5 ENTRIESREAD 5
  XGROUP SETID m:x g 0 MKSTREAM
  XGROUP SETID nosuchkey g 0
  XGROUP SETID s:0 g 0
  XGROUP DESTROY m:x nog
  XGROUP DESTROY nosuchkey nog
  XGROUP DESTROY s:0 nog
  XGROUP CREATECONSUMER m:x g a
  XGROUP CREATECONSUMER m:x g a
  XGROUP CREATECONSUMER m:x nog a
  XGROUP CREATECONSUMER nosuchkey g a
  XGROUP DELCONSUMER m:x g zz
  XGROUP DELCONSUMER m:x nog zz
  XGROUP FOO m:x g
  XGROUP CREATE m:x g$ $ x y z
  XGROUP
  XREADGROUP GROUP g c STREAMS m:x >
  XREADGROUP GROUP g c STREAMS m:x 0
  XREADGROUP GROUP g c STREAMS m:x 1-1
  XREADGROUP GROUP g c STREAMS m:x $
  XREADGROUP GROUP g c STREAMS m:x x
  XREADGROUP GROUP nog c STREAMS m:x >
  XREADGROUP GROUP nog c STREAMS m:x x
  XREADGROUP GROUP g c STREAMS nosuchkey >
  XREADGROUP GROUP g c STREAMS s:0 >
  XREADGROUP GROUP g c COUNT 1 STREAMS m:x 0
  XREADGROUP GROUP g c COUNT -1 STREAMS m:x 0
  XREADGROUP COUNT 1 BLOCK 5 NOACK STREAMS m:x 0
  XREADGROUP GROUP g c COUNT 1 BLOCK 5 NOACK STREAMS m:x >
  XREADGROUP GROUP g c COUNT 1 BLOCK x NOACK STREAMS m:x >
  XACK m:x g x
  XACK m:x g 1-1 x
  XACK m:x g 1-1 1-1
  XACK m:x nog x
  XACK m:x nog 1
  XACK nosuchkey nog x
  XACK s:0 g x
  XPENDING m:x g
  XPENDING m:x nog
  XPENDING nosuchkey g
  XPENDING s:0 g
  XPENDING m:x g - +
  XPENDING m:x g - + x
  XPENDING m:x g - + -1
  XPENDING m:x g - + 0
  XPENDING m:x g - + 10
  XPENDING m:x g - + 10 c
  XPENDING m:x g - + 10 nobody
  XPENDING m:x g - + 10 c d
  XPENDING m:x g - + 10 c d e f
  XPENDING m:x g IDLE 0 - + 10
  XPENDING m:x g IDLE x - + 10
  XPENDING m:x g IDLE -5 - + 10
  XPENDING m:x g IDLE 100000 - + 10 c
  XPENDING m:x g FOO 0 - + 10
  XPENDING m:x g IDLE 0 - +
  XPENDING m:x g (2-1 + 10
  XPENDING m:x g x + 10
  XPENDING m:x g - x 10
  XPENDING m:x nog x + 10
  XPENDING m:x nog - + 10
  XCLAIM m:x g d 0 2-1 x
  XCLAIM m:x g d x 2-1
  XCLAIM m:x g d -5 2-1
  XCLAIM m:x nog d 0 2-1
  XCLAIM m:x nog d x 2-1
  XCLAIM nosuchkey nog d 0 2-1
  XCLAIM s:0 nog d 0 2-1
  XCLAIM m:x g d 0 2-1 FOO
  XCLAIM m:x g d 0 2-1 IDLE
  XCLAIM m:x g d 0 2-1 IDLE x
  XCLAIM m:x g d 0 2-1 TIME x
  XCLAIM m:x g d 0 2-1 RETRYCOUNT x
  XCLAIM m:x g d 0 2-1 RETRYCOUNT -1
  XCLAIM m:x g d 0 2-1 LASTID x
  XCLAIM m:x g d 0 2-1 LASTID
  XCLAIM m:x g d 0 FORCE
  XCLAIM m:x g d 0 2-1 JUSTID FORCE 3-1
  XCLAIM m:x g d 100000 2-1
  XCLAIM m:x g e 0 9-9 FORCE
  XCLAIM m:x g e 0 9-9
  XCLAIM m:x g e 0 1-1 FORCE JUSTID RETRYCOUNT 7 IDLE 1000
  XPENDING m:x g - + 10
  XINFO GROUPS m:x
  XCLAIM m:x g f 0 2-1 LASTID 50
  XINFO GROUPS m:x
  XDEL m:x 2-1
  XREADGROUP GROUP g f STREAMS m:x 0
  XCLAIM m:x g k 0 2-1
  XPENDING m:x g - + 10
  XDEL m:x 3-1
  XAUTOCLAIM m:x g k 0 0
  XAUTOCLAIM m:x g k 0 0 COUNT 1
  XAUTOCLAIM m:x g k 0 - COUNT 1
  XAUTOCLAIM m:x g k 0 + COUNT 1
  XAUTOCLAIM m:x g k 0 (0 COUNT 1
  XAUTOCLAIM m:x g k 0 x COUNT 1
  XAUTOCLAIM m:x g k 0 0 COUNT 0
  XAUTOCLAIM m:x g k 0 0 COUNT x
  XAUTOCLAIM m:x g k 0 0 COUNT
  XAUTOCLAIM m:x g k 0 0 JUSTID
  XAUTOCLAIM m:x g k 0 0 FOO
  XAUTOCLAIM m:x g k x 0
  XAUTOCLAIM m:x g k -1 0
  XAUTOCLAIM m:x nog k 0 0
  XAUTOCLAIM m:x nog k x 0
  XAUTOCLAIM nosuchkey nog k 0 0
  XAUTOCLAIM s:0 nog k 0 0
  XAUTOCLAIM m:x g k 0 0 COUNT 9223372036854775807
  XGROUP DELCONSUMER m:x g k
  XINFO CONSUMERS m:x g
  XINFO CONSUMERS m:x nog
  XINFO CONSUMERS s:0 nog
  XINFO GROUPS s:0
  XINFO HELP x
  XGROUP HELP x
  XINFO STREAM m:x FULL
  COMMAND GETKEYS XREADGROUP GROUP streams c STREAMS a b > >
  COMMAND GETKEYS XGROUP CREATE a b 0
  XREADGROUP GROUP g STREAMS m:x >
  XREADGROUP GROUP g c NOACK STREAMS m:x m:x > >
  XPENDING m:x g IDLE
  XCLAIM m:x g d 0 2-1 TIME
  DEL m:x m:y
`);
