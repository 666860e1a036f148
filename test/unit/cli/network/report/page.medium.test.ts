import { describe, expect, it } from 'vitest';
import { formatMeasurement } from '../../../../../src/api/index.ts';
import type { SiteResult } from '../../../../../src/cli/network/report/format.ts';
import { pageOf } from '../../../../../src/cli/network/report/page/page.ts';
import { type Study, studyOf } from '../../../../../src/cli/network/report/study.ts';
import { wilsonInterval } from '../../../../../src/ml/learning/index.ts';
import { HOSTILE, madeUpReport, madeUpStudy, type Options } from './made-up-study.ts';

/** What a reader sees, with a bar between the cells of a table. */
const textOf = (study: Study): string =>
  pageOf(study)
    .replace(/<(style|template|svg)[\s\S]*?<\/\1>|<sup>.*?<\/sup>/g, '')
    .replaceAll('</td>', '|')
    .replace(/<[^>]*>/g, '')
    .replace(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)));

const owners = ['north', 'south'];
const shown = async (options: Options): Promise<string> => textOf(await madeUpStudy({ owners, ...options }));
const ofSouth = (change: Partial<SiteResult>): Options => ({
  result: (one, at) => (at === 1 ? { ...one, ...change } : one),
});
const withoutRows: Options = { result: ({ version, metrics }) => ({ version, metrics }) };

it('names the values of the preset beside the signed defaults', async () => {
  expect(await shown({})).toMatch(/values instead: learning.batchSize: 128 learning.optimizer.weightDecay: "0.01"/);
});

describe('the results in a report', () => {
  it('pool accuracy by counts, with the interval of Wilson, and never an AUC', async () => {
    const study = await madeUpStudy({ owners });
    // 32 of 40 and 51 of 60 rows are correct.
    expect(study.report.pooled).toEqual([
      {
        ...{ model: 'sepsis', metric: 'accuracy', method: 'correct rows over all rows', owners, rows: 100 },
        together: { value: 0.83, low: expect.closeTo(0.7445, 4), high: expect.closeTo(0.8911, 4) },
        alone: expect.objectContaining({ value: 0.78 }),
      },
    ]);
    expect(textOf(study)).toContain('All sites|stated|100|0.830 (0.745 to 0.891)|0.780 (');
    expect(textOf(study)).toMatch(/All sites\|\|–\|–\|–\|[\s\S]*mean of the sites' AUCs would be another quantity/);
  });

  it('pool errors as if all rows were in one table, and no R²', async () => {
    const errors = [Array.from({ length: 40 }, (_, at) => at % 3), Array.from({ length: 60 }, (_, at) => at % 11)];
    const mean = (values: number[]): number => values.reduce((sum, value) => sum + value) / values.length;
    const metricsOf = (some: number[]) => ({
      mae: mean(some),
      rmse: Math.sqrt(mean(some.map((one) => one * one))),
      r2: 0.5,
    });
    const { models } = await madeUpStudy({
      owners,
      result: ({ version, rows }, at) => ({ version, rows, metrics: metricsOf(errors[at]!) }),
    });
    const { mae, rmse } = metricsOf(errors.flat());
    expect(models[0]!.pooled.map(({ metric, together }) => [metric, together])).toEqual([
      ['mae', { value: expect.closeTo(mae, 4) }],
      ['rmse', { value: expect.closeTo(rmse, 4) }],
    ]);
  });

  it('name the sites that a pooled figure leaves out', async () => {
    const text = await shown({ owners: [...owners, 'west'], ...ofSouth({ version: { cid: 'other', number: 500 } }) });
    expect(text).toMatch(/2 of 3 sites\|stated\|120\|[\s\S]*another version[\s\S]*Left out: south\./);
  });

  const source = { builtin: 'digits' };
  const privacy = { epsilon: '3', delta: '0.00001' };
  it.each<[string, Options, string]>([
    ['a site has one class', ofSouth({ metrics: { accuracy: 1 } }), 'only one class, so there is no AUC'],
    ['a site has no baseline', ofSouth({ alone: undefined }), 'has trained no model alone (learning.baseline)'],
    [
      'a baseline is unfinished',
      ofSouth({ alone: { metrics: { accuracy: 0.5 }, isFinished: false } }),
      'may be too poor',
    ],
    ['a site has an older release', ofSouth({ version: undefined }), 'older release (0.5.0 or earlier)'],
    ['a site is silent', { result: (one, at) => (at === 0 ? one : undefined) }, 'has told no results'],
    ['a site tells nonsense', ofSouth({ metrics: { accuracy: 1e15 } }), 'from at least two sites'],
    ['rows are held out by group', { data: { split: { group: 'patient', findGroups: false } } }, 'are not independent'],
    ['rows are secret', { ...withoutRows, learning: { weighByRows: false } }, 'intervals would reveal them'],
    [
      'rounds are not common',
      { ...withoutRows, hasCommonRounds: false },
      'Without common rounds, owners share neither',
    ],
    [
      'there is privacy',
      { ...withoutRows, data: { source }, learning: { privacy } },
      'With differential privacy, no model is trained alone',
    ],
    ['test rows are shared', { data: { source } }, 'all sites measure on the same shared test rows'],
  ])('say why a figure is absent if %s', async (_, options, reason) => {
    expect(await shown(options)).toContain(reason);
  });

  it('do not pool training alone while one site has not finished it', async () => {
    const { models } = await madeUpStudy({
      owners,
      ...ofSouth({ alone: { metrics: { accuracy: 0.5 }, isFinished: false } }),
    });
    expect(models[0]!.pooled[0]).not.toHaveProperty('alone');
  });
});

describe('the page of a report', () => {
  it('has the ranges of rounds, and those that the site has not seen', async () => {
    const text = await shown({ owners: [...owners, 'west'] });
    expect(text).toContain('north|170 of 200|33.3\u00a0%|1–90, 121–200|');
    expect(text).toContain('south|182 of 200|33.3\u00a0%|1–90, 12 of 91–120, 121–200|');
    expect(text).toContain('west|180 of 200|33.3\u00a0%|21–200|');
    expect(text).toContain('no longer has that record: 91–120.');
  });

  it('has the epsilon that this site has spent, apart from what is proven', async () => {
    const withSpent = async (options: Options) => {
      const report = await madeUpReport({ owners, ...options });
      const models = [{ ...report.measured.models[0]!, privacy: { spentEpsilon: 1.874, spentSteps: 400 } }];
      return studyOf({ ...report, measured: { ...report.measured, models } });
    };
    const options = { data: { source: { builtin: 'digits' } }, learning: { privacy: { epsilon: '3' } } };
    expect(textOf(await withSpent(options))).toMatch(
      /has spent Measured at this site\nEpsilon 1.874 of the agreed 3, at delta 0.00001, in 400 of 1\s000 steps.*no signature proves it/s,
    );
    expect(await shown(options)).toContain('has no count. Assume all of epsilon 3.');
    await expect(withSpent({})).rejects.toThrow('no privacy was agreed');
  });

  it('says after which round a site last got new rows', async () => {
    const study = await madeUpStudy({ owners, rowsAge: 300 });
    expect(study.report.proven).toMatchObject({ models: [{ rounds: { newRowsAfter: 30 } }] });
    expect(textOf(study)).toContain('last happened after round 30.');
    expect(await shown({})).not.toContain('last happened');
  });

  it('says so if a run has not finished, has no version, or has no common rounds', async () => {
    const report = await madeUpReport({ owners });
    const model = { ...report.measured.models[0]!, isFinished: false };
    const running = { ...report, measured: { ...report.measured, models: [model] } };
    expect(textOf(await studyOf(running))).toContain('had ended after 200 rounds with version 500, but this site');
    const [versions] = report.signed.versions;
    const early = { model: 'sepsis', last: versions!.result as never };
    const signed = { ...report.signed, versions: [early] };
    const measured = { ...report.measured, models: [{ ...model, rounds: undefined }] };
    expect(textOf(await studyOf({ ...report, signed, measured }))).toContain('has not finished. After 50 rounds');
    const untrained = {
      ...report,
      measured: { ...report.measured, models: [] },
      signed: { ...report.signed, versions: [] },
    };
    expect(textOf(await studyOf(untrained))).toContain('no certified version');
    expect(await shown({ hasCommonRounds: false })).toContain(
      'Version 500 is the certified one that this site has chosen',
    );
  });

  it('says whose rows are held out', async () => {
    expect(await shown({})).toMatch(/Each site sets aside random rows[\s\S]*its metrics on its own test rows/);
    expect(await shown({ data: { source: { builtin: 'digits' } } })).toMatch(
      /can read: digits[\s\S]*the shared test rows/,
    );
  });

  it('promises nothing about own code, and shows its metric with the right sign', async () => {
    const code = { rounds: 200, tensors: { shapes: { bias: [2] } }, best: { metric: 'reward', mode: 'max' } };
    const text = await shown({ ...withoutRows, spec: { code, learning: { commonRounds: {} } } });
    for (const words of [
      'but not the code itself',
      'validation reward is -0.430',
      'Nothing is pooled',
      'finished after 200',
    ])
      expect(text).toContain(words);
    expect(text).not.toContain('release 0.5.0');
  });

  it('says beside the pooled figure that an owner in it has lost its share', async () => {
    const text = textOf(await madeUpStudy({ owners: ['north', 'south', 'west'], distrusted: 'west' }));
    expect(text).toMatch(/test rows of all sites.*west has lost its share, .* Its test rows are in that figure/);
    expect(text).toContain('Each owner counts in it by its last share.');
  });

  it('has hostile text only as text, in plain ASCII', async () => {
    const study = await madeUpStudy({ owners: ['north', 'constructor'], text: HOSTILE });
    expect(pageOf(study)).not.toMatch(/<script|<img|[^\n -~]/);
    expect(textOf(study).split('<script>window.broken=1</script>"\'&\\u{1b}[2J\\u{202e}').length).toBeGreaterThan(10);
  });
});

describe('a report after a site has left', () => {
  const four = { owners: ['north', 'south', 'west', 'yonder'] };

  it('has the figures and the limit on shares that it had before', async () => {
    const [before, after] = [await madeUpStudy(four), await madeUpStudy({ ...four, hasLeaver: true })];
    expect(after.report.pooled).toEqual(before.report.pooled);
    const text = textOf(after);
    expect(text).toContain('yonder (has left)|stated|100|');
    expect(text).toMatch(
      /280 test rows of all sites.*yonder has taken part, and has left the study since. Its test rows are in/,
    );
    expect(text).toMatch(/with at most 50\S*\s% for one site\./);
  });

  it('does not call the others all sites, if its figures are lost', async () => {
    const text = await shown({ ...four, hasLeaver: true, result: (one, at) => (at === 3 ? undefined : one) });
    expect(text).toMatch(/180 test rows of 3 of 4 sites.*Its test rows are missing from that figure/);
  });
});

describe('sites that find their own groups', () => {
  const data = { split: { findGroups: true } };
  /** The intervals of sites at which this many rows count as one. */
  const withGroupsOf = (size: number): Options => ({
    data,
    result: (one) => ({ ...one, intervals: { accuracy: wilsonInterval(one.metrics.accuracy!, one.rows! / size) } }),
  });

  it.each([1, 4])('get an interval of all sites that counts groups of %i rows', async (size) => {
    const { models } = await madeUpStudy({ owners, ...withGroupsOf(size) });
    const { low, high } = wilsonInterval(0.83, 100 / size);
    expect(models[0]?.pooled[0]?.together).toEqual({
      value: 0.83,
      // Sites tell three digits.
      low: expect.closeTo(low, 3),
      high: expect.closeTo(high, 3),
    });
  });

  it('get the same one to the last digit, whether they have the exact figures of a site or those that it has told', async () => {
    const told = (figure: number): number => Number(formatMeasurement(figure));
    const exact = withGroupsOf(4);
    const heard = (one: SiteResult, at: number): SiteResult => {
      const { low, high } = exact.result!(one, at)!.intervals!.accuracy!;
      return { ...one, intervals: { accuracy: { low: told(low), high: told(high) } } };
    };
    for (const result of [exact.result!, heard]) {
      const { models } = await madeUpStudy({ owners, data, result });
      expect(models[0]?.pooled[0]?.together).toEqual({ value: 0.83, low: 0.641975, high: 0.93004 });
    }
  });

  it('get none if a site has told none', async () => {
    const { models } = await madeUpStudy({ owners, data, ...ofSouth({ intervals: {} }) });
    expect(models[0]?.pooled[0]?.together).toEqual({ value: 0.83 });
  });
});
