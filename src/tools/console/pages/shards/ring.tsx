// The hash slots as a ring, clockwise from the top. A thin ring inside it adds up each shard's share.
// Shards with the same colour share one path, so the drawing stays small.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { Shard, SlotRange } from "../../../../client/index";
import { HEALTH_TONES, counted, hueOf, percent, whole } from "../../model/index";

export const SLOTS = 16_384;
const MOST_COLOURED = 24;
const SIZE = 220;
const RADIUS = 90;
const WIDTH = 16;
const SHARE_RADIUS = 73;
const SHARE_WIDTH = 7;
/** In slots. */
const SHARE_GAP = 80;

interface RingProps {
  readonly shards: readonly Shard[];
  readonly pointed: string | undefined;
  readonly point: (shard: string | undefined) => void;
}

export function Ring({ shards, pointed, point }: RingProps): JSX.Element {
  const { places, shares } = useMemo(() => drawingOf(shards), [shards]);
  const shard = shards.find(({ id }) => id === pointed);
  const shardAt = ({ currentTarget, clientX, clientY }: MouseEvent): string | undefined => {
    const { x, y, width } = (currentTarget as Element).getBoundingClientRect();
    const [right, up] = [(clientX - x) / width - 0.5, 0.5 - (clientY - y) / width];
    if (Math.abs(Math.hypot(right, up) * SIZE - RADIUS) > WIDTH / 2) return undefined;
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
        {places}
        <g stroke-width={SHARE_WIDTH}>{shares}</g>
      </g>
      {shard && (
        <path
          class={colourOf(shard, shards.length)}
          stroke-width={WIDTH + 8}
          d={pathOf(shard.slots, RADIUS)}
        />
      )}
      <text y="2" class="figure">
        {shard ? percent(shard.slot_count / SLOTS) : whole(SLOTS)}
      </text>
      <text y="20">{shard ? `in shard ${shard.id}` : "hash slots"}</text>
    </svg>
  );
}

function drawingOf(shards: readonly Shard[]): Record<"places" | "shares", JSX.Element[]> {
  const byColour = Map.groupBy(shards, (shard) => colourOf(shard, shards.length));
  let end = 0;
  const shareOf = ({ slot_count }: Shard): SlotRange[] => {
    const first = end;
    end += slot_count;
    const gap = shards.length > 1 && shards.length <= MOST_COLOURED ? SHARE_GAP : 0;
    return slot_count > gap ? [{ first, last: end - 1 - gap }] : [];
  };
  const paths = (rangesOf: (shard: Shard) => readonly SlotRange[], radius: number): JSX.Element[] =>
    [...byColour].map(([colour, all]) => (
      <path key={colour} class={colour} d={pathOf(all.flatMap(rangesOf), radius)} />
    ));
  return { places: paths(({ slots }) => slots, RADIUS), shares: paths(shareOf, SHARE_RADIUS) };
}

/** Many shards' own colours would blend into grey, so a large cluster shows their health. */
export function colourOf({ id, health }: Shard, shards: number): string {
  return shards <= MOST_COLOURED ? hueOf(id) : `by-health ${HEALTH_TONES[health]}`;
}

/** Each range is drawn in two halves, because one arc cannot be a whole circle. */
function pathOf(ranges: readonly SlotRange[], radius: number): string {
  const at = (slot: number): string => {
    const angle = (slot / SLOTS) * 2 * Math.PI;
    return `${(radius * Math.sin(angle)).toFixed(4)} ${(-radius * Math.cos(angle)).toFixed(4)}`;
  };
  const arc = `A${radius} ${radius} 0 0 1 `;
  return ranges
    .map(({ first, last }) => `M${at(first)}${arc}${at((first + last + 1) / 2)}${arc}${at(last + 1)}`)
    .join("");
}
