/** By how much each figure may grow. Some series appear with the first rare event, such as a write conflict. */
const ALLOWED = {
  'live objects, MB': 1,
  'buffers, MB': 1,
  'resident, MB': 30,
  threads: 1,
  'open files and sockets': 4,
  files: 2,
  'files, kB': 4,
  series: 10,
  'series of deleted Models': 0,
} as const;

export type Figures = Readonly<Record<keyof typeof ALLOWED, number>>;
/** The figures of each pod at one time. */
export type Sample = Readonly<Record<string, Figures>>;

export const MIN_SAMPLES = 3;

export interface Growth {
  readonly pod: string;
  readonly figure: string;
  /** The lowest value in each third of the samples. */
  readonly thirds: readonly number[];
  readonly allowed: number;
  readonly isFlat: boolean;
}

/** Compares the last third of the samples with the second, since code is still compiled in the first. A leak raises even the lowest value. */
export function growthOf(samples: readonly Sample[]): readonly Growth[] {
  const end = (third: number): number => Math.round((samples.length * third) / 3);
  return Object.keys(samples[0] ?? {}).flatMap((pod) =>
    Object.entries(ALLOWED).map(([figure, allowed]) => {
      const values = samples.map((sample) => sample[pod]?.[figure as keyof Figures] ?? Number.NaN);
      const lowest = (third: number): number => Math.min(...values.slice(end(third - 1), end(third)));
      return { pod, figure, thirds: [1, 2, 3].map(lowest), allowed, isFlat: lowest(3) - lowest(2) <= allowed };
    }),
  );
}
