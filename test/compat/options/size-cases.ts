// Comparisons for code that only large values, long commands or rare combinations reach. The notation is that of option-cases.ts.
import { lines } from "./option-cases";

export const SIZE_CASES = lines(`
ZADD z <<% m% *12000>>; ZREM z <<m%1 *1100>>; ZCARD z; ZRANGE z 5 7000 REV WITHSCORES; ZRANGESTORE y z 3 2000; ZRANGE y 0 -1; ZADD z <<1 n% *11000>> x y; ZCARD z; SET s 1; ZADD s <<1 n% *11000>>; EVAL "local s,n={},0 for _,m in ipairs(redis.call('zrandmember','z',10500)) do n=n+(s[m] or 1) s[m]=0 end return n" 0; ZREM z <<m% *12000>> a; EXISTS z
ZADD z <<% m% *200>>; ZUNIONSTORE y 1 z; ZMSCORE y <<m%1 *40>>; ZADD y <<7 m%1 *40>> 9 m11; ZREM y <<m%2 *30>> m12; ZRANGE y 0 -1 WITHSCORES
XADD x 1 <<f% v *5100>>; XADD x MAXLEN 1 2 <<g% v *5100>>; XRANGE x - +; XADD x 1 <<f% v *5100>>
EVAL "for i=1,2500 do redis.call('xadd','x',i,'f',i) end" 0; XGROUP CREATE x g 0; XREADGROUP GROUP g a STREAMS x >; XREADGROUP GROUP g a STREAMS x 7; EVAL "return #redis.call('xpending','x','g','-','+',9999,'a')" 0; XCLAIM x g b 0 <<% *1200>> JUSTID; XDEL x <<%3 *1100>>; XAUTOCLAIM x g c 0 900 COUNT 1300; XACK x g <<%7 *1100>>; XPENDING x g; XGROUP DELCONSUMER x g c; XPENDING x g
XADD x 1 a b; XGROUP CREATE x g 0; EVAL "for i=2,999 do redis.call('xadd','x',i,'f',i) end" 0; XADD x 18446744073709551615-18446744073709551615 a b; XREADGROUP GROUP g a STREAMS x >; EVAL "return #redis.call('xpending','x','g','-','+',3000,'a')" 0; XREAD STREAMS x 18446744073709551615-18446744073709551615; EVAL "redis.call('restore','x',0,redis.call('dump','x'),'replace')" 0; XPENDING x g
RPUSH l <<e% *11000>>; LINSERT l BEFORE e10500 x; LPOS l x; LRANGE l 1 -2; OBJECT ENCODING l
SET s abc PXAT 5000000000000; EVAL "redis.call('setrange','s',100000,string.rep('xy',3e6)) redis.call('setrange','s',70001,string.rep('z',5e6)) redis.call('setrange','n',70001,string.rep('z',5e6)) return {redis.sha1hex(redis.call('get','s')),redis.sha1hex(redis.call('get','n'))}" 0; PEXPIRETIME s
RPUSH l a b c d; MSET wa 2 wc 1; SADD wb x; HSET wd f 1; SORT l BY w* ALPHA LIMIT 2 2 GET w* GET w*->f; SORT l BY w*->f GET w*; SORT l BY "w\\u0000*"
CONFIG SET hll-sparse-max-bytes 16000; PFADD p a; PEXPIREAT p 5000000000000; PFADD p <<e% *4000>>; PFADD p <<f% *300>>; PFCOUNT p; STRLEN p; PEXPIRETIME p; CONFIG SET hll-sparse-max-bytes 3000
EVAL "return {cmsgpack.unpack(cmsgpack.pack(-33,-128,-129))}" 0; EVAL "redis.setresp(3) return redis.call('info','nosuch')" 0
`);

/** Debian's Redis 7.0 lacks these commands. */
export const SIZE_CASES_OF_REDIS_8 = lines(`
EVAL "for i=1,2500 do redis.call('xadd','x',i,'f',i) end" 0; XGROUP CREATE x g 0; XREADGROUP GROUP g a STREAMS x >; XNACK x g FATAL IDS 1100 <<% *1100>> FORCE; EVAL "redis.call('restore','x',0,redis.call('dump','x'),'replace')" 0; XPENDING x g - + 700; XPENDING x g; XACKDEL x g ACKED IDS 1100 <<%1 *1100>>; XREADGROUP GROUP g d COUNT 5 CLAIM 9999999 STREAMS x >; XTRIM x MAXLEN 5 ACKED; XLEN x
ZADD y 1 a 2 b; ZADD z 5 b; ZUNION 2 y z AGGREGATE COUNT WEIGHTS 2 3 WITHSCORES
SET a abc; SET b abd; SET c xy; BITOP ONE d a b c; GET d; DIGEST none
HSET h <<n*200>> 1 b 2; HSET h <<n*200>> 3; HSETNX h <<n*200>> 4; HGET h <<n*200>>; HPEXPIREAT h 5000000000000 FIELDS 1 b; HINCRBY h c 1; HSETNX h b 1; OBJECT ENCODING h
INCREX k BYFLOAT 1.5 PXAT 5000000000000; INCREX k BYFLOAT -9 LBOUND 0 SATURATE PERSIST; PTTL k; INCREX n PXAT 1; EXISTS n
`);
