/** How fleets of up to 1,000 validators learn by gossip, if each brings rows of its own. */
import { stepSizeOf, TrainingSpec } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import { grid } from '../figures.ts';
import { mean } from '../learning/mean.ts';
import { NetworkTask } from '../learning/networks.ts';
import { Fleet } from '../learning/simulator.ts';

const SIZES = [1, 4, 100, 1000] as const;
const ROWS = { each: 200, test: 2000 } as const;
const SHAPE = { columns: 16, classes: 10, clusters: 60, spread: 0.45 } as const;
const EXCHANGES = [20, 60] as const;
/** The error is the mean over this many validators. */
const MEASURED = 20;

/** Points around random centres, of which each belongs to a class. No bundled table has enough rows. */
function clusteredRows(rows: number, random: Random): Buffer {
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const centres = Array.from({ length: SHAPE.clusters }, () =>
    Array.from({ length: SHAPE.columns }, () => 2 * random() - 1),
  );
  const lines = Array.from({ length: rows }, () => {
    const cluster = Math.floor(random() * SHAPE.clusters);
    const point = (centres[cluster] ?? []).map((centre) => (centre + SHAPE.spread * normal()).toFixed(2));
    return [...point, cluster % SHAPE.classes].join(',');
  });
  return Buffer.from(lines.join('\n'));
}

export async function sizeTable(seed: number, log: (line: string) => void): Promise<string> {
  const parts = Math.max(...SIZES);
  const spec = TrainingSpec.parse({
    architecture: { preset: 'mlp' },
    data: {
      source: { claim: { claimName: 'data', path: 'rows.csv' } },
      classes: SHAPE.classes,
      split: { testRows: ROWS.test },
    },
  });
  const task = await NetworkTask.load(spec, clusteredRows(parts * ROWS.each + ROWS.test, seeded(seed)));
  const { optimizer, localSteps, waitMilliseconds } = spec.learning;
  const lines: string[][] = [];
  for (const size of SIZES) {
    const all = await task.trainees(size, { ...stepSizeOf(optimizer), localSteps, parts, seed });
    const fleet = new Fleet({ learning: {}, trainees: all.trainees, start: all.start, seed });
    const errors: string[] = [];
    let done = 0;
    for (const exchanges of EXCHANGES) {
      await fleet.run(exchanges - done);
      done = exchanges;
      errors.push(
        mean(fleet.peers.slice(0, MEASURED).map(({ participant }) => all.error(participant.average))).toFixed(3),
      );
    }
    fleet.stop();
    all.dispose();
    const perSecond = 1000 / (size * done * waitMilliseconds);
    lines.push([
      String(size),
      ...errors,
      (fleet.messages * perSecond).toFixed(1),
      ((fleet.bytes * perSecond) / 1000).toFixed(1),
    ]);
    log(lines.at(-1)?.join('  ') ?? '');
  }
  const errors = EXCHANGES.map((exchanges) => `error after ${exchanges} exchanges`);
  return grid(['validators', ...errors, 'models a second, each', 'kB/s each'], lines);
}
