import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { cidOf, DAG_CBOR, parseBlockCid } from '../../../../src/network/chunks/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import type { Candidate } from '../../../../src/validator/versions/choose-best.ts';
import { OwnBest, type OwnBestOptions } from '../../../../src/validator/versions/own-best.ts';
import { LOAN_DATA } from '../../ml/data/own/loans.ts';
import { digits } from '../flock.ts';

const model = digits({ data: LOAN_DATA, serving: { version: 'best' } });
const version = (age: number): Candidate => ({ cid: cidOf(Uint8Array.of(age), DAG_CBOR).toString(), age });
const [best, newest] = [version(100), version(200)];
const kept = ({ cid, age }: Candidate) => ({ cid: parseBlockCid(cid)!, age, updates: age, model: model.uid });

/** On the rows of this colleague the newest version is better. It was not chosen, since one of two validators is no majority. */
const outvoted: Partial<ModelReport> = {
  isAtRest: true,
  best: { ...best, updates: best.age },
  losses: [
    { cid: best.cid, loss: 0.5 },
    { cid: newest.cid, loss: 0.4 },
  ],
};
const undecided = { losses: [{ cid: newest.cid, loss: 0.4 }] };

describe.each([
  ['before its task exists', undefined],
  [
    'while it loads its data',
    { learner: undefined, run: undefined, origin: undefined, ownData: undefined, isResuming: true },
  ],
])('one of two validators that returns to a finished run, %s,', (_, task) => {
  /** The age of its choice after each of the reports. */
  async function choices(remembered: Candidate | undefined, reports: readonly (Partial<ModelReport> | undefined)[]) {
    let chosen = remembered;
    const stored: OwnBestOptions['stored'] = {
      certified: () => [kept(newest)],
      earlier: () => [],
      best: () => chosen && kept(chosen),
      choose(_uid, next) {
        chosen = next;
      },
      isLost: () => false,
      manifest: () => expect.unreachable(),
      read: () => expect.unreachable(),
    };
    const ages: (number | undefined)[] = [];
    for (const report of reports) {
      const colleagues = () => [report as ModelReport | undefined];
      const ownBest = new OwnBest({ stored, colleagues, task: () => task, log: pino({ enabled: false }) });
      await ownBest.update(model, new AbortController().signal);
      ages.push(chosen?.age);
    }
    return ages;
  }

  it('takes the best version from the other if it has lost its volume', async () => {
    expect(await choices(undefined, [undefined, outvoted, outvoted])).toEqual([undefined, 100, 100]);
  });

  it('takes the best version from a validator that has no rows', async () => {
    const { losses: _losses, ...temporary } = outvoted;
    expect(await choices(undefined, [temporary, temporary])).toEqual([100, 100]);
  });

  it('keeps the best version of its volume', async () => {
    expect(await choices(best, [undefined, undecided, outvoted])).toEqual([100, 100, 100]);
  });
});

it.each([
  ['with a gate, new rows do not choose again among earlier versions', { gate: {} }, 200, [best]],
  ['with a gate, later versions compete', { gate: {} }, 199, [best, newest]],
  ['without a gate, all versions compete', {}, 200, [best, newest]],
])('%s', async (_, serving, age, expected) => {
  const asked: string[] = [];
  const stored: OwnBestOptions['stored'] = {
    certified: () => [kept(newest), kept(best)],
    earlier: () => [],
    best: () => kept(best),
    choose: () => undefined,
    isLost: () => false,
    manifest(cid) {
      asked.push(cid.toString());
      return Promise.reject(new Error('not here yet'));
    },
    read: () => expect.unreachable(),
  };
  const task = { learner: {}, run: {}, ownData: { findings: { age } } } as ReturnType<OwnBestOptions['task']>;
  const ownBest = new OwnBest({ stored, colleagues: () => [], task: () => task, log: pino({ enabled: false }) });
  const gated = digits({ data: LOAN_DATA, serving: { version: 'best', ...serving } });
  await ownBest.update(gated, new AbortController().signal);
  expect(asked).toEqual(expected.map(({ cid }) => cid));
});
