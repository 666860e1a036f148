import { describe, expect, it } from 'vitest';
import { LOAN_DATA } from '../../ml/data/own/loans.ts';
import { NOW } from '../cluster.ts';
import { four, GOOD, judged, keeping, messageOf, modelWith, stateOf, validator } from './reporting-fleet.ts';

describe('a Model with own probes whose validators are replaced', () => {
  const before = judged(modelWith({ data: LOAN_DATA, learning: { strategy: 'gossip' } }), four(keeping([GOOD])));
  const successor = { ...keeping([GOOD]), age: 0, loss: null, isResuming: true } as const;

  it('keeps its best version while they have not heard of it', () => {
    const { best: _best, isResuming, ...undecided } = successor;
    const after = judged(before, four({ ...undecided, isResuming }));
    expect(after.status.bestVersion?.cid).toBe(GOOD.cid);
    expect(stateOf(after, 'Improving')).toBe('True Reconciled');
    expect(messageOf(after, 'Learning')).toBe('No validator has gone on from version 700 yet.');
    expect(judged(before, four(undecided)).status.bestVersion).toBeUndefined();
  });

  it('says at once which of them needs its file', () => {
    expect(stateOf(before, 'Ready')).toBe('True Reconciled');
    const after = judged(before, four(keeping([GOOD]), { ...successor, lacksOwnFile: true }));
    expect(messageOf(after, 'Ready')).toMatch(/^d is waiting .*: murmur own-data loans -n garden FILE --validator d$/);
  });

  it('advises a repair only once the successors are overdue', () => {
    const readyWith = (startsUntil: number) =>
      messageOf(
        judged(
          before,
          four(undefined, successor).map((one) => ({ ...one, startsUntil })),
        ),
        'Ready',
      );
    expect(readyWith(NOW + 1)).toContain('until more of the new or woken validators have started');
    expect(readyWith(NOW)).toContain('Repair those');
  });

  it('says that a new validator waits for the deleted sleepers', () => {
    const deleted = four(undefined).map((one) => ({ ...one, leaving: true }));
    const waiting = { ...validator('e', undefined), stopped: true, awaitsOthers: true };
    for (const type of ['Ready', 'Serving'])
      expect(messageOf(judged(before, [...deleted, waiting]), type)).toMatch(/^New validators start once/);
  });

  it('asks for no file for the temporary validator', () => {
    const temporary = validator('e', { ...successor, problem: { reason: 'DataUnreachable', message: 'Send a file.' } });
    const after = judged(before, [{ ...temporary, onlyHoldsChunks: true }]);
    expect(messageOf(after, 'Ready')).toContain('e only holds the chunks');
    expect(stateOf(judged(before, [temporary]), 'Ready')).toBe('False DataUnreachable');
  });
});
