/** Where the picture shows each validator. Pure. */

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Layout {
  readonly height: number;
  /** Radius of the largest dot. */
  readonly radius: number;
  /** Whether there is room for a name under each dot. */
  readonly hasNames: boolean;
  readonly places: readonly Point[];
}

/** Maximum number of validators in a ring, with names and connections. More are laid out in a spiral. */
export const MAX_IN_RING = 14;
/** Angle from one seed of a sunflower to the next. */
const goldenAngle = Math.PI * (3 - Math.sqrt(5));

/** @param width of the picture, in pixels */
export function layoutOf(count: number, width: number): Layout {
  return count <= MAX_IN_RING ? ring(count, width) : flock(count, width);
}

function ring(count: number, width: number): Layout {
  const isNarrow = width < 480;
  const radius = count <= 6 ? 27 : isNarrow ? 15 : 20;
  const height = count <= 2 ? 220 : Math.min(440, 300 + count * 14);
  const middle = { x: width / 2, y: height / 2 - 12 };
  if (count === 1) return { height, radius, hasNames: true, places: [middle] };
  const across = Math.min(width / 2 - 44, height * 0.66);
  const down = count === 2 ? 0 : height / 2 - radius - 30;
  // Two stand side by side, others begin at the top.
  const start = count === 2 ? Math.PI : -Math.PI / 2 + (count === 4 ? Math.PI / 4 : 0);
  const places = Array.from({ length: count }, (_, index) => {
    const angle = start + (2 * Math.PI * index) / count;
    return { x: middle.x + across * Math.cos(angle), y: middle.y + down * Math.sin(angle) };
  });
  return { height, radius, hasNames: true, places };
}

/** Like the seeds of a sunflower: evenly close, and a validator keeps its place when others join. */
function flock(count: number, width: number): Layout {
  const maxHeight = Math.min(480, Math.max(300, width * 0.75));
  const step = Math.min(32, (maxHeight / 2 - 10) / Math.sqrt(count));
  const radius = Math.max(2.5, step * 0.72);
  const reach = step * Math.sqrt(count);
  const height = Math.round(2 * (reach + radius + 2));
  const stretch = Math.min(1.4, (width / 2 - radius - 2) / reach);
  const places = Array.from({ length: count }, (_, index) => {
    const distance = step * Math.sqrt(index + 0.5);
    const angle = index * goldenAngle;
    return {
      x: width / 2 + distance * Math.cos(angle) * stretch,
      y: height / 2 + distance * Math.sin(angle),
    };
  });
  return { height, radius, hasNames: false, places };
}

/** The place nearest to a point, if it is close enough to be meant. */
export function nearest({ places, radius }: Layout, point: Point): number | undefined {
  let best: number | undefined;
  let least = Math.max(16, radius + 8);
  for (const [index, { x, y }] of places.entries()) {
    const distance = Math.hypot(x - point.x, y - point.y);
    if (distance >= least) continue;
    best = index;
    least = distance;
  }
  return best;
}
