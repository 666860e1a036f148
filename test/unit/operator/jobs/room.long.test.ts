import { describe, expect, it } from 'vitest';
import type { ChainJob, ChainView, JobStorage } from '../../../../src/market/chain/index.ts';
import { startOwner } from '../../../fuzz/jobs/owner.ts';
import { specWith } from '../../../fuzz/jobs/random-specs.ts';
import { aKey, anAddress, TOKEN } from '../../market/chain/views.ts';
import { ACCEPTS, bonded, job, KEYS, viewOf } from './fixtures.ts';

/** Creates the Models of jobs, signs the charter, and opens it as a validator does. */
async function chartered(jobs: readonly ChainJob[], more: Partial<ChainView> = {}) {
  const follow = await startOwner({ ...ACCEPTS, maxJobs: 16 });
  const result = await follow(viewOf(jobs, more));
  return { ...result, names: result.charter.models.map(({ name }) => name) };
}

/** Jobs from id 2 on. */
const many = (count: number, more: Partial<ChainJob>) =>
  Array.from({ length: count }, (_, at) => job(at + 2, 600, more));
const closed = { budget: 1n, earned: 1n, closedAt: viewOf([]).block.time };
const large = specWith('x'.repeat(31_000));

describe('the charter still has an ordinary job', () => {
  it('beside another one', async () => {
    expect((await chartered([job(1, 600), job(2, 600, { spec: specWith(1) })])).bonded).toEqual([1, 2]);
  });

  it.each(['{"/":1,"bytes":1}', '{"\\ud800":1,"\\ud801":1}', '{"a":1,"\\ufeffa":1}', '"\\ud800"'])(
    'beside a spec with %s, which is refused without a bond',
    async (json) => {
      const spec = specWith(JSON.parse(json));
      const { names, bonded, matches } = await chartered([
        job(1, 600),
        job(2, 600, { spec }),
        job(3, 600, { spec, budget: 1n }),
      ]);
      expect([names, bonded]).toEqual([['job-1', 'own'], [1]]);
      expect(matches[1]).toMatchObject({ phase: 'Refused', message: expect.stringContaining('cannot be sent') });
    },
  );

  it('beside 15 ended jobs whose specs are larger in CBOR than in JSON', async () => {
    const ended = many(15, { ...closed, spec: specWith(new Array(7900).fill(0.1)) });
    expect((await chartered([job(1, 600), ...ended])).names).toEqual(['job-1', 'own']);
  });

  it('beside the bonds of one owner for 256 jobs', async () => {
    const { names, work } = await chartered([job(1, 600), ...many(256, { ...bonded(1), spec: Uint8Array.of(0) })]);
    expect([names, work.length]).toEqual([['job-1', 'own'], 256]);
  });

  it('beside 50 jobs that have each paid 400 keys', async () => {
    const keys = Array.from({ length: 400 }, (_, at) => aKey(anAddress(at + 1)));
    const pays = keys.map(({ key }) => ({ key, amount: TOKEN, collected: 0n }));
    expect((await chartered([job(1, 600), ...many(50, { ...closed, pays })], { keys })).bonded).toEqual([1]);
  });
});

describe('in a full charter', () => {
  it('a new job waits without a bond, and those with bonds stay', async () => {
    const result = await chartered([job(1, 2000, { spec: large }), ...many(14, { spec: large, ...bonded(4) })]);
    expect(result.matches[0]).toMatchObject({ phase: 'Waiting', message: expect.stringContaining('no room') });
    expect([result.bonded, result.work.length]).toEqual([[], 14]);
  });

  it('cheap results give way to one that was paid more, and to one that we hold', async () => {
    const storage = {
      holdings: [{ key: KEYS[0], state: 'Open', bond: TOKEN, until: 0, openChallenges: 0 }],
      challenges: [],
    } as unknown as JobStorage;
    const cheap = { ...closed, spec: large };
    const { names } = await chartered([
      ...many(15, cheap),
      job(20, 600, { ...cheap, earned: TOKEN }),
      job(21, 600, { ...cheap, storage }),
    ]);
    expect(['job-16', 'job-20', 'job-21'].filter((name) => names.includes(name))).toEqual(['job-20', 'job-21']);
  });
});
