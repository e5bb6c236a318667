// The hash slots as a ring, clockwise from the top. Shards with the same colour share one path, so the drawing stays small.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { Shard, SlotRange } from "../../../client/index";
import { counted, percent, whole } from "../../model/format";
import { HEALTH_TONES, hueOf } from "../../model/tones";

export const SLOTS = 16_384;
const MOST_COLOURED = 24;
const SIZE = 220;
const RADIUS = 88;
const WIDTH = 20;

interface RingProps {
  readonly shards: readonly Shard[];
  readonly pointed: string | undefined;
  readonly point: (shard: string | undefined) => void;
}

export function Ring({ shards, pointed, point }: RingProps): JSX.Element {
  const paths = useMemo(() => {
    const byColour = new Map<string, string>();
    for (const shard of shards) {
      const colour = colourOf(shard, shards.length);
      byColour.set(colour, (byColour.get(colour) ?? "") + shard.slots.map(arcOf).join(""));
    }
    return [...byColour].map(([colour, path]) => <path key={colour} class={colour} d={path} />);
  }, [shards]);
  const shard = shards.find(({ id }) => id === pointed);
  const shardAt = ({ currentTarget, clientX, clientY }: MouseEvent): string | undefined => {
    const { x, y, width } = (currentTarget as Element).getBoundingClientRect();
    const [right, up] = [(clientX - x) / width - 0.5, 0.5 - (clientY - y) / width];
    if (Math.abs(Math.hypot(right, up) * SIZE - RADIUS) > WIDTH) return undefined;
    const slot = Math.floor(((Math.atan2(right, up) / (2 * Math.PI) + 1) % 1) * SLOTS);
    return shards.find(({ slots }) => slots.some(({ first, last }) => first <= slot && slot <= last))?.id;
  };
  const open = (event: MouseEvent): void => {
    const id = shardAt(event);
    if (id !== undefined) location.hash = `#/shards/${id}`;
  };
  return (
    <svg
      class="ring"
      viewBox={`${-SIZE / 2} ${-SIZE / 2} ${SIZE} ${SIZE}`}
      role="img"
      aria-label={`${whole(SLOTS)} slots in ${counted(shards.length, "shard")}`}
      onPointerMove={(event) => point(shardAt(event))}
      onPointerLeave={() => point(undefined)}
      onClick={open}
    >
      <g stroke-width={WIDTH} opacity={shard ? 0.16 : 1}>
        {paths}
      </g>
      {shard && (
        <path
          class={colourOf(shard, shards.length)}
          stroke-width={WIDTH + 8}
          d={shard.slots.map(arcOf).join("")}
        />
      )}
      <text y="2" class="figure">
        {shard ? percent(shard.slot_count / SLOTS) : whole(SLOTS)}
      </text>
      <text y="20">{shard ? `in shard ${shard.id}` : "hash slots"}</text>
    </svg>
  );
}

/** Many shards' own colours would blend into grey, so a large cluster shows their health. */
export function colourOf({ id, health }: Shard, shards: number): string {
  return shards <= MOST_COLOURED ? hueOf(id) : `by-health ${HEALTH_TONES[health]}`;
}

/** In two halves, because one arc cannot be a whole circle. */
function arcOf({ first, last }: SlotRange): string {
  const [start, middle, end] = [first, (first + last + 1) / 2, last + 1].map((slot) => {
    const angle = (slot / SLOTS) * 2 * Math.PI;
    return `${(RADIUS * Math.sin(angle)).toFixed(4)} ${(-RADIUS * Math.cos(angle)).toFixed(4)}`;
  });
  const arc = `A${RADIUS} ${RADIUS} 0 0 1 `;
  return `M${start}${arc}${middle}${arc}${end}`;
}
