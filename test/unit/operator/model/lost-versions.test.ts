import { describe, expect, it } from 'vitest';
import { findCondition, Model, type ModelStatus, withValue } from '../../../../src/api/index.ts';
import { checkNotLost } from '../../../../src/client/cluster/lost-version.ts';
import { inventoryTag, type ModelReport, type Report } from '../../../../src/network/overlay/index.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../../src/operator/model/status.ts';
import { NOW, receivedReport } from '../cluster.ts';

const UID = 'uid-model';
const CID = `bafy${'a'.repeat(50)}lost2`;
const VERSION = { cid: CID, age: 500, chunks: 2, bytes: 60, at: NOW - 60_000, voters: 2 };
const BEST = { cid: CID, age: 500, updates: 500 };
const UPLOAD = { data: { source: { upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'loans.csv' } }, classes: 2 } };
const UNPIN = `kubectl patch mdl loans -n bank --type merge -p '{"spec":{"serving":{"version":"best"}}}'`;

function model(status: ModelStatus | undefined, spec: object): ModelWorld['model'] {
  const parsed = Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'loans', namespace: 'bank', uid: UID, generation: 1 },
    spec: { data: { source: { builtin: 'digits' }, classes: 10 }, ...spec },
  });
  return { ...parsed, ...(status && { status }) } as never;
}

/** By default, a validator that has not read the data and says nothing about its volume. */
function node(name: string, said: Partial<ModelReport> | undefined, more: Partial<Report> = {}): Learner {
  const base = receivedReport(name, NOW);
  const models = said
    ? [{ uid: UID, generation: 1, age: 0, loss: null, accuracy: null, divergence: null, ...said }]
    : [];
  const disk = { usedBytes: 60, freeBytes: 1000 };
  return {
    node: name,
    weight: 1,
    leaving: false,
    received: { ...base, report: { ...base.report, disk, models, manifests: 2, splits: 2, ...more } },
  };
}
const empty = (name: string, said: Partial<ModelReport> = {}): Learner => node(name, { inventory: [], ...said });
const silent = (name: string): Learner => ({ ...empty(name), received: undefined });

/** @param bitmap which of the two chunks it has */
const holder = (name: string, bitmap: number, said: Partial<ModelReport> = {}): Learner =>
  node(
    name,
    { age: 500, loss: 0.2, certified: VERSION, best: BEST, serves: CID, inventory: [inventoryTag(CID)], ...said },
    { held: [{ model: UID, cid: CID, chunks: 2, bitmap: Uint8Array.of(bitmap) }] },
  );

/** The status of a Model whose version was served, after this change. */
function statusAfter(change: Partial<ModelWorld>, spec: object = {}): ModelStatus {
  const world = { now: NOW, shards: [], listening: true, curve: [], learners: [holder('a', 3), holder('b', 3)] };
  const before = modelStatus({ ...world, model: model(undefined, spec), version: VERSION });
  return modelStatus({ ...world, model: model(before, spec), version: undefined, ...change });
}
const stateOf = (status: ModelStatus, type: string): string => {
  const condition = findCondition({ status }, type);
  return `${condition?.status} ${condition?.reason}`;
};
const messageOf = (status: ModelStatus, type: string): string => findCondition({ status }, type)?.message ?? '';
const allEmpty = { learners: [empty('a'), empty('b')] };

describe('a Model that has lost all volumes', () => {
  it('advises the file of the version that answered, and not the one that the gate held back', () => {
    const world = { now: NOW, shards: [], listening: true, curve: [], learners: [holder('a', 3), holder('b', 3)] };
    const before = modelStatus({ ...world, model: model(undefined, UPLOAD), version: VERSION });
    const held = {
      ...before,
      versions: [{ ...before.servedVersion, data: { digest: 'abc', name: 'good.csv' } }],
      heldBack: { cid: 'bad', age: 900 },
    } as ModelStatus;
    const lost = modelStatus({ ...world, ...allEmpty, model: model(held, UPLOAD), version: undefined });
    const later = modelStatus({ ...world, ...allEmpty, model: model(lost, UPLOAD), version: undefined });
    expect(messageOf(later, 'Serving')).toMatch(
      /held the newest data back.*murmur train good.csv --name loans -n bank$/,
    );
  });

  it('says so before any validator has read the data, and shows no version as served', () => {
    const status = statusAfter(allEmpty, UPLOAD);
    expect(status.lostVersion).toMatchObject({ cid: CID, age: 500 });
    const { version, servedVersion, bestVersion, versions } = status;
    expect([version, servedVersion, bestVersion, versions]).toEqual([undefined, undefined, undefined, undefined]);
    for (const type of ['Ready', 'Serving', 'Replicated']) expect(stateOf(status, type)).toBe('False VersionLost');
  });

  it.each<[string, Partial<ModelWorld>]>([
    ['a validator is checking its volume', { learners: [empty('a'), node('b', {})] }],
    [
      'a validator has it, and had no room to list its chunks',
      { learners: [empty('a'), node('b', { inventory: [inventoryTag(CID)] })] },
    ],
    ['a server has it', { others: [node('web', { inventory: [inventoryTag(CID)] })] }],
    ['a server has a newer one', { others: [empty('web', { best: { ...BEST, cid: 'bafynewer', age: 600 } })] }],
    ['a server is silent', { others: [silent('web')] }],
    ['a server of an earlier release has any chunks', { others: [node('web', {})] }],
  ])('keeps its version while %s', (_, change) => {
    const status = statusAfter({ ...allEmpty, ...change });
    expect([status.version?.cid, status.lostVersion]).toEqual([CID, undefined]);
  });

  it('does not wait for a server that is scaled to zero, and says so', () => {
    const status = statusAfter({ ...allEmpty, others: [{ ...silent('web-0'), stopped: true }] });
    expect(stateOf(status, 'Serving')).toBe('False VersionLost');
    expect(messageOf(status, 'Serving')).toContain('such as web-0, were not asked');
  });

  it('does not wait for a server that is not to serve it', () => {
    const status = statusAfter({ ...allEmpty, others: [{ ...node('web', undefined), onlyForwards: true }] });
    expect(status.lostVersion?.cid).toBe(CID);
  });

  it('advises sending the file, and waiting once it has been read', () => {
    expect(messageOf(statusAfter(allEmpty, UPLOAD), 'Ready')).toMatch(
      /: murmur train loans\.csv --name loans -n bank$/,
    );
    const training = statusAfter({ learners: [empty('a', { age: 30, loss: 1 }), empty('b')] }, UPLOAD);
    expect(messageOf(training, 'Replicated')).toContain(': kubectl wait mdl loans -n bank');
  });

  it.each([
    ['learning.optimizer.decaySteps', { optimizer: { decaySteps: 1000 } }],
    ['learning.audit', { audit: {} }],
  ])('says how long the next version takes with %s, also before the file is sent', (field, learning) => {
    const spec = { ...UPLOAD, learning, versions: { everyAge: 100 } };
    const training = { learners: [empty('a', { age: 30, loss: 1 }), empty('b')] };
    for (const change of [allEmpty, training]) {
      const message = messageOf(statusAfter(change, spec), 'Replicated');
      expect(message).toContain(`With ${field}, the next version needs 900 updates`);
      expect(message).toContain('To get one sooner, delete the Model and create it again.');
    }
    expect(messageOf(statusAfter(training, UPLOAD), 'Replicated')).not.toContain('sooner');
  });

  it('says so too for a stored spec, which lacks the default of versions.everyAge', () => {
    const spec = { ...UPLOAD, learning: { audit: {} } };
    const parsed = model(statusAfter({ version: VERSION }, spec), spec);
    const stored = { ...parsed, spec: withValue(parsed.spec, 'versions.everyAge', undefined) as typeof parsed.spec };
    expect(messageOf(statusAfter({ ...allEmpty, model: stored }, spec), 'Replicated')).toContain('needs 2500 updates');
  });

  it('names the Model where a validator advises sending the file', () => {
    const message = 'loans.csv has not arrived, or only in part. Send it: murmur train FILE --name MODEL';
    const status = statusAfter({ learners: [empty('a', { problem: { reason: 'DataUnreachable', message } })] }, UPLOAD);
    expect(messageOf(status, 'Ready')).toMatch(/Send it: murmur train loans\.csv --name loans -n bank$/);
  });

  it('advises sending own files until each validator has read its own', () => {
    const ownFiles = ['a', 'b'].map((name) => ({ node: name, cid: UPLOAD.data.source.upload.cid }));
    const spec = { data: { source: { builtin: 'digits' }, partition: 'own', ownFiles } };
    const adviceAfter = (sent: string) => {
      const learners = ['a', 'b'].map((name) => empty(name, sent.includes(name) ? { age: 30, loss: 1 } : {}));
      return messageOf(statusAfter({ learners }, spec), 'Replicated').split(': ').at(-1);
    };
    expect(['', 'a', 'ab'].map(adviceAfter)).toEqual([
      'murmur own-data loans -n bank FILE --validator a',
      'murmur own-data loans -n bank FILE --validator b',
      expect.stringContaining('kubectl wait'),
    ]);
  });

  it('advises removing a pin', () => {
    expect(messageOf(statusAfter(allEmpty, { serving: { version: CID } }), 'Serving')).toContain(UNPIN);
  });

  it('advises removing learning.resumeFrom, with which nothing would be trained', () => {
    const status = statusAfter(allEmpty, { learning: { resumeFrom: CID } });
    expect(messageOf(status, 'Replicated')).toContain('{"resumeFrom":null}');
  });

  it('points to its backup', () => {
    const status = statusAfter(allEmpty, { backup: { url: 's3://lake/loans' } });
    expect(messageOf(status, 'Replicated')).toContain('BackedUp: kubectl describe mdl loans -n bank');
  });

  it('goes on answering with the policy latest', () => {
    const learners = ['a', 'b'].map((name) => empty(name, { age: 30, loss: 1, serves: 'training' }));
    const status = statusAfter({ learners }, { serving: { version: 'latest' } });
    expect([stateOf(status, 'Serving'), stateOf(status, 'Replicated')]).toEqual([
      'True Reconciled',
      'False VersionLost',
    ]);
  });

  it('makes commands fail with the advice of the condition', () => {
    const lost = model(statusAfter(allEmpty, UPLOAD), UPLOAD);
    expect(() => checkNotLost(lost, 'Serving')).toThrow('The version of model loans is lost.');
    expect(() => checkNotLost(model(statusAfter({}), {}), 'Serving')).not.toThrow();
  });
});

describe('a Model that has lost some volumes', () => {
  it('says that chunks are lost, and keeps the number of its version', () => {
    const status = statusAfter({ learners: [holder('a', 1), holder('b', 1), empty('c')] });
    expect(stateOf(status, 'Replicated')).toBe('False VersionLost');
    expect([status.version?.cid, status.lostVersion]).toEqual([CID, undefined]);
  });

  it('is Serving only while a validator has the version in memory', () => {
    const { serves: _, ...unloaded } = holder('a', 1).received!.report.models[0]!;
    const without = node('a', unloaded, { held: holder('a', 1).received!.report.held });
    expect(stateOf(statusAfter({ learners: [without] }), 'Serving')).toBe('False VersionLost');
  });

  it.each([
    ['the others have all chunks between them', [holder('a', 1), holder('b', 2), empty('c')]],
    ['a validator is silent', [holder('a', 1), holder('b', 1), silent('c')]],
  ])('is only short of replicas while %s', (_, learners) => {
    expect(stateOf(statusAfter({ learners }), 'Replicated')).toBe('False UnderReplicated');
  });

  it('advises removing the pin of an incomplete version', () => {
    const status = statusAfter({ learners: [holder('a', 1, { pinned: BEST })] }, { serving: { version: CID } });
    expect(messageOf(status, 'Serving')).toContain(UNPIN);
  });
});
