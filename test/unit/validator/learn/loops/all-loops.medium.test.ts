/** The guarantees of TrainingLoop. A new loop needs one more line in LOOPS. rounding/ has many more cases of small updates. */
import { describe, expect, it } from 'vitest';
import { LOAN_DATA } from '../../../ml/data/own/loans.ts';
import { runCommonSites } from './common-sites.ts';
import { type Outcome, runSites, type SitesOptions } from './sites.ts';

const learning = { waitMilliseconds: 100, weighByRows: true };

/** `largeShare` is the share of the last site if it has ten times the rows of each other one. FedAvg would give it 0.77. See docs/how-it-works.md. */
const DECIDING_ALONE = [
  { name: 'gossip', spec: { data: LOAN_DATA, learning: { ...learning, strategy: 'gossip' } }, largeShare: 0.7 },
].map((loop) => ({ ...loop, run: (options: SitesOptions) => runSites(loop.spec, options) }));
const LOOPS = [...DECIDING_ALONE, { name: 'common rounds', run: runCommonSites, largeShare: 0.77 }];

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b);

async function shareOfLast(running: Promise<Outcome>): Promise<number> {
  const { steps } = await running;
  return steps[3]! / sum(steps);
}

describe.each(LOOPS)('$name', ({ run, largeShare }) => {
  // Eight bits resolve about 0.008 here.
  it.each([0.1, 0.0005])('adds up the steps of %f that four equal sites take', async (step) => {
    const { steps, updates } = await run({ step });
    expect(updates).toBeGreaterThan(50);
    for (const ofSite of steps) expect(Math.abs(ofSite / updates - 1 / 4)).toBeLessThan(0.07);
  });

  it('does not count a convicted peer', async () => {
    expect(await shareOfLast(run({ isConvicted: true }))).toBeCloseTo(0, 2);
  });

  it('counts a small site by its rows', async () => {
    expect(await shareOfLast(run({ rows: [400, 400, 400, 100] }))).toBeCloseTo(1 / 13, 1);
  });

  it(`gives a site with ten times the rows a share of about ${largeShare}`, async () => {
    expect(await shareOfLast(run({ rows: [100, 100, 100, 1000] }))).toBeCloseTo(largeShare, 1);
  });

  it.each([
    ['a gate has closed', { pauseAtMs: 1000 }],
    ['it is stopped', { stopAtMs: 1000 }],
  ])('begins no update once %s', async (_, options) => {
    const { lastUpdateAtMs } = await run(options);
    expect(lastUpdateAtMs).toBeGreaterThan(800);
    expect(lastUpdateAtMs).toBeLessThanOrEqual(1000);
  });
});

// Common rounds need the same verdict everywhere, so they limit rows by the agreement instead.
describe.each(DECIDING_ALONE)('$name', ({ run }) => {
  it('counts a distrusted peer less', async () => {
    expect(await shareOfLast(run({ trust: 0.2 }))).toBeCloseTo(0.2 / 3.2, 1);
  });

  it('counts a site that claims a billion rows like the others', async () => {
    expect(await shareOfLast(run({ claimedRows: 1e9 }))).toBeCloseTo(1 / 4, 1);
  });
});
