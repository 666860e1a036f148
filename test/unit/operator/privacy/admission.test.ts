import { describe, expect, it } from 'vitest';
import { Model } from '../../../../src/api/index.ts';
import { standingsOf } from '../../../../src/operator/privacy/admission.ts';
import { leasesPart } from '../../../../src/operator/privacy/leases.ts';
import { entriesOf, type Ledger, planEntries, privateModelOf } from '../../../../src/operator/privacy/ledger.ts';

/** @param day on which it was created */
const modelOf = (name: string, day: number, privacy: object = {}, spentSteps = 0): Model => ({
  ...Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name, uid: `${name}-${day}`, creationTimestamp: `2026-11-0${day}T00:00:00Z` },
    spec: {
      data: { source: { builtin: 'spambase' }, partition: 'own' },
      learning: { privacy: { epsilon: '3', ...privacy } },
    },
  }),
  status: { privacy: { spentSteps } } as never,
});

const EMPTY = { metadata: { name: 'ledger', resourceVersion: '7' } } as Ledger;
const privateOnes = (models: readonly Model[], ledger: Ledger) => models.map((one) => privateModelOf(one, ledger)!);

/** The ledger after these Models. Only their statuses tell of their steps, as after an upgrade. */
function ledgerAfter(...models: readonly Model[]): Ledger {
  const [action] = planEntries(EMPTY, privateOnes(models, EMPTY));
  return { ...EMPTY, data: (action as unknown as { patch: { data: never } }).patch.data };
}

const standings = (ledger: Ledger, ...models: readonly Model[]) => {
  const all = privateOnes(models, ledger);
  const found = standingsOf(entriesOf(ledger), all);
  return all.map(({ key }) => found.get(key)!);
};
const admitted = (...given: Parameters<typeof standings>) => standings(...given).map(({ refusal }) => !refusal);

describe('the budget of rows', () => {
  const spent = ledgerAfter(modelOf('mail', 1, {}, 1000));

  it.each(['mail', 'other'])('is not spent again by a new Model %s', (name) => {
    const [standing] = standings(spent, modelOf(name, 2));
    expect(standing).toMatchObject({ spent: expect.closeTo(3, 1), refusal: { needed: expect.closeTo(4.309, 2) } });
  });

  it('is raised only by a total that is enough', () => {
    const withTotal = (totalEpsilon: string) => admitted(spent, modelOf('next', 2, { totalEpsilon }));
    expect([withTotal('4.3'), withTotal('4.31')]).toEqual([[false], [true]]);
    expect(admitted(spent, modelOf('next', 2, { epsilon: '8' }))).toEqual([false]);
  });

  it('goes to one of two Models that start together, and first to one that has begun', () => {
    expect(admitted(EMPTY, modelOf('b', 2), modelOf('a', 1))).toEqual([false, true]);
    expect(admitted(EMPTY, modelOf('b', 2, {}, 25), modelOf('a', 1))).toEqual([true, false]);
  });

  it('lets a running Model go on when a later one is allowed a total', () => {
    expect(admitted(EMPTY, modelOf('a', 1, {}, 50), modelOf('b', 2, { totalEpsilon: '5' }, 50))).toEqual([true, true]);
  });

  it('stops two Models that have begun without it, and refuses none that has ended', () => {
    expect(admitted(EMPTY, modelOf('a', 1, {}, 50), modelOf('b', 2, {}, 50))).toEqual([false, false]);
    const both = standings(EMPTY, modelOf('a', 1, {}, 1000), modelOf('b', 2, {}, 1000));
    expect(both).toEqual([{ spent: expect.closeTo(4.309, 2) }, { spent: expect.closeTo(4.309, 2) }]);
  });

  it('is another one for rows that are declared to be others, but not for a Model that forgets to say so', () => {
    const births = { otherRows: 'births' };
    expect(admitted(EMPTY, modelOf('a', 1, {}, 50), modelOf('b', 2, births, 50))).toEqual([true, true]);
    const ledger = ledgerAfter(modelOf('b', 2, births, 1000));
    const next = [births, {}, { otherRows: 'deaths' }].flatMap((privacy) => admitted(ledger, modelOf('c', 3, privacy)));
    expect(next).toEqual([false, false, true]);
  });

  it('counts as spent if an entry is damaged', () => {
    expect(standings({ ...EMPTY, data: { old: '{' } }, modelOf('a', 1))[0]?.refusal?.is).toBe('damaged');
  });
});

describe('the leases of a charter', () => {
  function planned(model: Model, ledger: Ledger | undefined) {
    const own = [privateModelOf(model, ledger)!];
    const reportsOn = () => [{ privacy: { holder: 'a', left: 0, seen: 0 } }];
    const part = leasesPart({
      objects: [model],
      ledger,
      own,
      standings: standingsOf(entriesOf(ledger), own),
      reportsOn,
    });
    const models = [{ uid: model.metadata.uid, name: model.metadata.name, spec: model.spec }];
    const content = part.content!({ models } as never, { newest: [] } as never);
    return { leases: content.models[0]!.privacy!.leases, first: part.beforeRecording!(content) };
  }

  it('are in the ledger first, unless that has changed meanwhile', () => {
    const { leases, first } = planned(modelOf('a', 1), EMPTY);
    expect(leases).toEqual([{ holder: 'a', from: 0, to: 125 }]);
    expect(first).toMatchObject([{ patch: { metadata: { resourceVersion: '7' } } }]);
    expect(JSON.stringify(first)).toContain('\\"steps\\":125');
  });

  it('go on from the ledger if charter and status have forgotten the Model', () => {
    expect(planned(modelOf('a', 1), ledgerAfter(modelOf('a', 1, {}, 500))).leases).toMatchObject([{ from: 500 }]);
  });

  it('are none without a ledger, and for a Model that is refused', () => {
    expect(planned(modelOf('a', 1), undefined).leases).toEqual([]);
    expect(planned(modelOf('b', 2), ledgerAfter(modelOf('a', 1, {}, 25))).leases).toEqual([]);
  });
});
