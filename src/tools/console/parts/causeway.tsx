// Basalt columns on a hexagonal grid, seen from above at an angle. The first columns stand in the middle, and low stones surround them.
import type { JSX } from "preact";
import type { Tone } from "../model/index";

export interface Column {
  /** 0 to 1. */
  readonly height: number;
  readonly tone: Tone;
  readonly label?: string;
  readonly title?: string;
  readonly href?: string;
}

interface Cell {
  readonly x: number;
  readonly y: number;
  readonly distance: number;
  /** 0 to 1, and the same in every drawing. */
  readonly noise: number;
}

const RADIUS = 22;
/** Shortens the ground's depth, as the angle of view does. */
const TILT = 0.56;
const ROW = RADIUS * Math.sqrt(3) * TILT;
const GAP = 1.1;
const REACH = 10;
const CELLS = cellsByDistance();

function cellsByDistance(): Cell[] {
  const cells: Cell[] = [];
  for (let across = -REACH; across <= REACH; across++) {
    for (let down = -REACH; down <= REACH; down++) {
      const [x, y] = [across * RADIUS * 1.5, (down + (across & 1) / 2) * ROW];
      const noise = Math.abs(Math.sin(across * 12.9898 + down * 78.233 + 1) * 43758.5453) % 1;
      // Depth counts more than width, so that few columns stand side by side and do not hide each other.
      cells.push({ x, y, noise, distance: Math.hypot(x, y * 2.3) + noise });
    }
  }
  return cells.sort((a, b) => a.distance - b.distance);
}

interface CausewayProps {
  readonly columns: readonly Column[];
  /** The number of low stones. */
  readonly stones: number;
  readonly tallest?: number;
  readonly label?: string;
}

export function Causeway({ columns, stones, tallest = 78, label }: CausewayProps): JSX.Element {
  const cells = CELLS.slice(0, columns.length + stones);
  // Taller columns stand further back.
  const places = cells.slice(0, columns.length).sort((a, b) => a.y - b.y);
  const standing = new Map(
    columns.toSorted((a, b) => b.height - a.height).map((each, at) => [places[at]!, each]),
  );
  const drawn = cells.map((cell, at) => {
    const column = standing.get(cell);
    const nearness = 1 - (at - columns.length) / stones;
    const height = column
      ? 24 + (tallest - 24) * column.height
      : 3 + nearness * nearness * (5 + 19 * cell.noise);
    return { cell, column, height, opacity: column ? 1 : Math.min(1, 0.12 + 1.7 * nearness) };
  });
  const halfWidth = Math.max(...cells.map(({ x }) => Math.abs(x))) + RADIUS;
  const top = Math.min(...drawn.map(({ cell, height }) => cell.y - height)) - ROW;
  const bottom = Math.max(...cells.map(({ y }) => y)) + ROW;
  return (
    <svg
      class="causeway"
      viewBox={`${-halfWidth} ${top} ${2 * halfWidth} ${bottom - top}`}
      role="img"
      aria-label={label}
      aria-hidden={label === undefined}
    >
      {drawn
        .sort((a, b) => a.cell.y - b.cell.y)
        .map(({ cell, column, height, opacity }) => {
          const prism = (
            <g
              class={column && `standing ${column.tone}`}
              opacity={opacity}
              transform={`translate(${cell.x} ${cell.y})`}
            >
              {column?.title !== undefined && <title>{column.title}</title>}
              <Prism height={height} />
              {column?.label !== undefined && <text y={-height}>{column.label}</text>}
            </g>
          );
          // The keyboard reaches the same places through the tables.
          return column?.href === undefined ? (
            prism
          ) : (
            <a href={column.href} tabindex={-1}>
              {prism}
            </a>
          );
        })}
    </svg>
  );
}

function Prism({ height }: { readonly height: number }): JSX.Element {
  const [r, half, depth] = [RADIUS - GAP, (RADIUS - GAP) / 2, (ROW - GAP) / 2];
  const side = (x1: number, y1: number, x2: number, y2: number): string =>
    `M${x1} ${y1}L${x2} ${y2}v${-height}L${x1} ${y1 - height}z`;
  return (
    <>
      <path class="left" d={side(-r, 0, -half, depth)} />
      <path class="front" d={side(-half, depth, half, depth)} />
      <path class="right" d={side(half, depth, r, 0)} />
      <path
        class="top"
        d={`M${-r} ${-height}l${half} ${-depth}h${r}l${half} ${depth}l${-half} ${depth}h${-r}z`}
      />
    </>
  );
}
