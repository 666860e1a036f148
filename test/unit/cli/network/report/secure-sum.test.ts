import { expect, it } from 'vitest';
import { verifyReport } from '../../../../../src/cli/network/report/files.ts';
import { trafficKindsOf } from '../../../../../src/cli/network/report/gather-outgoing.ts';
import { pageOf } from '../../../../../src/cli/network/report/page/page.ts';
import { standingText } from '../../../../../src/cli/network/report/standing.ts';
import { a, b, c, first, MODEL } from '../../../network/joint/owners.ts';
import { madeUpStudy } from './made-up-study.ts';

const totals = { rows: 200, accuracy: 170, 'alone.accuracy': 160 };
const study = await madeUpStudy({ summed: { rows: 1300, harmful: 1, totals } });

it('has the figures of all from the last version, and none of another site', async () => {
  const together = { value: 0.85, low: expect.closeTo(0.794, 3), high: expect.closeTo(0.893, 3) };
  expect(study.report.pooled).toMatchObject([
    { rows: 200, owners: ['north', 'south', 'west'], together, alone: { value: 0.8 } },
  ]);
  const page = pageOf(study);
  await verifyReport(page);
  const text = page.replaceAll(/<[^>]*>/g, ' ');
  const results = text.slice(text.indexOf('Accuracy (higher'), text.indexOf('Who took part'));
  expect(results).toMatch(/north.*All sites\s+\w?\s+proven/is);
  expect(results).not.toMatch(/south|west/);
  expect(text).toMatch(/1.?300 training rows.*1 round was undone/s);
  expect(text).not.toMatch(/Last share|at most .* for one site|The weights that each site has trained/);
});

it('is not valid with other figures of all, or with those of another site', async () => {
  const forged = (change: object) => verifyReport(JSON.stringify({ ...study.report, ...change }));
  await expect(forged({ pooled: [] })).rejects.toThrow();
  await expect(forged({ stated: [{ model: 'sepsis', owner: 'south', metrics: {} }] })).rejects.toThrow(
    'does not allow',
  );
});

it('names an owner that was left out', async () => {
  const page = pageOf(await madeUpStudy({ summed: { leftOut: [{ name: 'west', rounds: 2 }] } }));
  expect(page).toContain('The others went on without west in 2 rounds');
});

it('does not call a run finished that was stopped for harm', async () => {
  const { models } = await madeUpStudy({ summed: { harmful: 3, harmfulInRow: 3 } });
  expect(standingText(models[0]!)).toMatch(/^The run was stopped .* did harm/);
});

it('calls the weights masked only if no Model has ever sent plain ones', () => {
  const masked = { ...MODEL, spec: { learning: { secureSum: true } } };
  const meaningWith = (...models: (typeof MODEL)[]) =>
    trafficKindsOf(models.map((model) => ({ agreement: { ...first(a, b, c), models: [model] }, signatures: {} })))[0]
      ?.meaning;
  expect(meaningWith(masked)).toMatch(/^Masked parts/);
  expect(meaningWith(MODEL, masked)).toMatch(/Masked parts.*not masked: Weights in training/);
  expect(meaningWith(MODEL)).toMatch(/^Weights in training/);
});
