import { expect, it } from 'vitest';
import { suggestSpec } from '../../../../src/cli/network/own-table.ts';
import { homeWith } from '../../cli/train/files.ts';
import { fileOf } from '../../ml/learning/columns/tables.ts';
import { digits, eventually } from '../flock.ts';
import { Consortium } from '../joint/consortium.ts';
import { tapTraffic, tracesOf } from '../traffic.ts';
import { evaluationBy, visits } from './fleet.ts';

/** A schema lists no drugs, so their share of the cost is taken out. */
const rowsOf = (seed: number) =>
  visits(seed, 800, 'secret').map(({ drug, cost, ...others }) => ({
    ...others,
    cost: Number(cost) - 20 * (Number(String(drug).slice(1)) % 2),
  }));
const FILES = [rowsOf(1), rowsOf(2)].map((rows) => String(fileOf(rows)));

it.each([
  ['group', { group: 'patient' }],
  ['period', { time: 'time', ignore: ['patient'] }],
])(
  'two owners learn from empty cells and hours, test by %s, and send nothing about their split',
  async (unit, flags) => {
    const home = await homeWith({ 'a.csv': FILES[0]! });
    const spec = await suggestSpec({ file: 'a.csv', label: 'cost', task: 'regression', ...flags }, home);
    const model = digits({ ...spec, learning: { waitMilliseconds: 100 }, serving: { version: 'best' } });
    using traffic = tapTraffic();
    await using consortium = new Consortium({
      ...model,
      spec: { ...model.spec, versions: { ...model.spec.versions, minimumVoters: 2 } },
    });
    const owners = [
      await consortium.owner('a', 'exposed', [FILES[0]!]),
      await consortium.owner('b', 'dials', [FILES[1]!]),
    ];
    await Promise.all(owners.map((owner) => consortium.start(owner)));
    await consortium.agree(owners);

    for (const { flock, birds, operator } of owners) {
      const { name } = birds[0];
      // Without the hour or the empty cells, R² is at most 0.5.
      const { resampled, intervals } = await eventually(`a good certified version on ${name}`, 90, async () => {
        const evaluation = await evaluationBy(flock, name);
        return evaluation?.version.cid !== undefined && evaluation.metrics.r2! > 0.9 ? evaluation : undefined;
      });
      expect(resampled?.unit).toBe(unit);
      expect(intervals?.r2?.low).toBeGreaterThan(0.5);
      expect((await flock.status(name)).models[0].heldOut).not.toHaveProperty('leak');
      await eventually('a report', 30, async () => operator.reports.get(name)?.models[0]?.heldOut);
    }

    const sent = traffic.sent();
    // The schema in a manifest, and a field of reports.
    for (const known of ['nonNegative', 'charterSeq']) expect(sent.includes(known), known).toBe(true);
    expect(tracesOf(FILES, sent)).toEqual([]);
    // The record of a split has the cutoff, which is the hash of a group or a time.
    for (const field of ['resets', 'resampled', 'Missing cells']) expect(sent.includes(field), field).toBe(false);
  },
);
