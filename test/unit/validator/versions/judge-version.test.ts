import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../../src/lib/codec/index.ts';
import { ModelError } from '../../../../src/ml/data/index.ts';
import {
  buildVersion,
  FetchStalledError,
  type Manifest,
  type Provenance,
  WrongBytesError,
} from '../../../../src/network/chunks/index.ts';
import type { Proposal } from '../../../../src/network/trust/index.ts';
import { checkNorm } from '../../../../src/validator/audit/usual-norms.ts';
import { type JudgeOptions, judge, type VoterContext } from '../../../../src/validator/versions/judge-version.ts';
import { WARD_DATA } from '../../ml/learning/wards.ts';
import { keptLog, peer, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const built = version(1, 200);
const proposal: Proposal = {
  network: 'test/default',
  model: digits().uid,
  age: 200,
  version: built.cid.toString(),
  proposer: peer(1),
};
const ours = 0.4;
const digest = (digit: string): string => digit.repeat(64);
const run = {
  description: { classes: 2, schema: { classes: ['crow', 'finch'] } },
  sha256: { spec: digest('a'), data: digest('b'), validation: digest('c') },
};
const context: VoterContext = { run, incumbent: undefined, needsFormat1: false, certifiedAge: 100, hasFormat2: false };

const weights = (norm: number) => ({
  age: 200,
  tensors: [{ name: 'kernel', shape: [1], data: Float32Array.of(norm) }],
});

/** How a proposal whose weights have this loss on the reference set is judged. */
function judged(theirs: number, overrides: Partial<JudgeOptions> = {}, manifest: Manifest = built.manifest) {
  const { log, lines } = keptLog();
  const verdict = judge(proposal, {
    model: () => digits(),
    learner: () => ({
      score: async (snapshot) => ({ loss: snapshot === undefined ? ours : theirs, accuracy: 0 }),
      validate: async (snapshot) => (snapshot === undefined ? ours : theirs),
      snapshot: async () => weights(1),
    }),
    context: async () => context,
    open: async () => ({ manifest, snapshot: async () => ({ age: 200, tensors: [] }) }),
    log,
    ...overrides,
  });
  return { verdict, lines };
}
const failing = (error: Error): Partial<JudgeOptions> => ({
  open: async () => {
    throw error;
  },
});

describe('a proposal', () => {
  it('is accepted when it is about as good as the local model', async () => {
    expect(await judged(ours).verdict).toBe('accept');
    expect(await judged(ours * 1.5 + 0.249).verdict).toBe('accept');
  });

  it('of an audited model is rejected if its weights are saturated', async () => {
    const verdictOn = (norm: number, model = digits({ learning: { audit: {} } })) =>
      judged(ours, {
        model: () => model,
        checks: [checkNorm],
        open: async () => ({ manifest: built.manifest, snapshot: async () => weights(norm) }),
      }).verdict;
    expect([await verdictOn(2.9), await verdictOn(3.1)]).toEqual(['accept', 'reject']);
    expect(await verdictOn(100, digits())).toBe('accept');
  });

  it('of a language model may exceed the local loss by the margin only', async () => {
    const model = () => ({ ...digits(), spec: { ...digits().spec, task: 'generation' as const } });
    expect(await judged(ours + 0.249, { model }).verdict).toBe('accept');
    expect(await judged(ours + 0.251, { model }).verdict).toBe('reject');
  });

  it('is rejected, which is logged, when its loss is much higher or not a number', async () => {
    for (const loss of [ours * 1.5 + 0.251, Number.NaN, Number.POSITIVE_INFINITY]) {
      const { verdict, lines } = judged(loss);
      expect(await verdict).toBe('reject');
      expect(lines[0]?.msg).toMatch(/its loss is far above that of the local model/);
    }
  });

  it.each([
    ['model', { model: 'another' }],
    ['network', { network: 'test/another' }],
    ['age', { age: 400 }],
  ])('is rejected when its manifest names another %s', async (_what, change) => {
    expect(await judged(ours, {}, { ...built.manifest, ...change }).verdict).toBe('reject');
  });

  it.each([
    new MalformedError('a manifest', 'it is none'),
    new WrongBytesError('bafy', 3),
    new ModelError('another model'),
  ])('is rejected when its bytes are not a version of this model: %s', async (error) => {
    expect(await judged(ours, failing(error)).verdict).toBe('reject');
  });

  it('is judged later when it cannot be fetched, the volume is full or the model is still being loaded', async () => {
    const stalled = new FetchStalledError('bafy', 1, 10_000, []);
    expect(await judged(ours, failing(stalled)).verdict).toBe('later');
    expect(await judged(ours, { open: async () => undefined }).verdict).toBe('later');
    expect(await judged(ours, { learner: () => undefined }).verdict).toBe('later');
    expect(await judged(ours, { model: () => undefined }).verdict).toBe('later');
  });
});

describe('a proposal with a manifest of format 2', () => {
  const incumbent = { cid: version(2, 100).cid, age: 100, updates: 80, validationLoss: 0.3 };

  /** The verdict and the logged reason, for weights with this loss. */
  async function outcome(
    loss: number,
    claims: Partial<Provenance>,
    known: Partial<VoterContext> = { incumbent },
    isVouchedFor = false,
  ): Promise<string> {
    const provenance = { ...run, updates: 200, ...claims };
    const { manifest } = buildVersion({ ...proposal, tensors: [], provenance });
    const { verdict, lines } = judged(
      loss,
      { context: async () => ({ ...context, ...known }), isVouchedFor },
      manifest,
    );
    return [await verdict, ...lines.map(({ msg }) => msg.replace('rejected a version: ', ''))].join(': ');
  }

  it('is accepted if it names the best version', async () => {
    expect(await outcome(ours, { best: incumbent })).toBe('accept');
  });

  it.each([
    ['none', {}],
    ['another one', { best: { ...incumbent, cid: version(3, 100).cid } }],
    ['it with a higher loss', { best: { ...incumbent, validationLoss: 9 } }],
  ])('is rejected if it names %s', async (_what, claims) => {
    expect(await outcome(ours, claims)).toBe('reject: it does not name the best version');
  });

  it('is judged later if it names a version whose certificate has not arrived', async () => {
    expect(await outcome(ours, { best: { ...incumbent, age: 150 } })).toBe('later');
  });

  it('may name a lost version, or none', async () => {
    expect(await outcome(ours, { best: incumbent }, { lostBest: incumbent })).toBe('accept');
    expect(await outcome(ours, {}, { lostBest: incumbent })).toBe('accept');
  });

  it('becomes the best version only with a lower validation loss, which the voter measures', async () => {
    expect(await outcome(0.2, { validationLoss: 0.2 })).toBe('accept');
    expect(await outcome(0.20001, { validationLoss: 0.2 })).toBe('accept');
    expect(await outcome(0.31, { validationLoss: 0.31 })).toBe('reject: it is not better than the best version');
    for (const loss of [0.21, Number.NaN, Number.POSITIVE_INFINITY])
      expect(await outcome(loss, { validationLoss: 0.2 })).toBe('reject: its validation loss is not what it claims');
  });

  it('is not evaluated if an honest voter has vouched for it, but its manifest is checked', async () => {
    expect(await outcome(Number.NaN, { validationLoss: 0.2 }, { incumbent }, true)).toBe('accept');
    expect(await outcome(0.31, { validationLoss: 0.31 }, { incumbent }, true)).toMatch(/^reject: it is not better/);
  });

  it('is compared with the local model even if a voter has vouched for it', async () => {
    expect(await outcome(0.9, { validationLoss: 0.9 }, {}, true)).toMatch(/^reject: its loss is far above/);
    expect(await outcome(0.9, { best: incumbent }, { incumbent }, true)).toMatch(/^reject: its loss is far above/);
  });

  it('becomes the first best version only if it is about as good as the local model', async () => {
    expect(await outcome(0.8, { validationLoss: 0.8 }, {})).toBe('accept');
    expect(await outcome(0.9, { validationLoss: 0.9 }, {})).toMatch(/^reject: its loss is far above/);
  });

  it.each([
    ['other data', { sha256: { ...run.sha256, data: digest('d') } }],
    ['another spec', { sha256: { ...run.sha256, spec: digest('d') } }],
    ['another architecture', { description: { classes: 2, schema: { classes: ['finch', 'crow'] } } }],
    ['another pretrained base', { base: incumbent.cid }],
  ])('is rejected for %s', async (what, claims) => {
    expect(await outcome(ours, { best: incumbent, ...claims })).toMatch(new RegExp(`^reject: .*${what}`));
  });

  it('must name the base of a pretrained model', async () => {
    const known = { incumbent, run: { ...run, base: built.cid } };
    expect(await outcome(ours, { best: incumbent, base: built.cid }, known)).toBe('accept');
    for (const claims of [{}, { base: incumbent.cid }])
      expect(await outcome(ours, { best: incumbent, ...claims }, known)).toBe('reject: it has another pretrained base');
    expect(await judged(ours, { context: async () => ({ ...context, ...known }) }).verdict).toBe('reject');
  });

  it('may claim a validation loss that was measured with slightly other embeddings', async () => {
    const provenance = { ...run, updates: 200, validationLoss: 0.2 };
    const { manifest } = buildVersion({ ...proposal, tensors: [], provenance });
    const data = { source: { configMap: { name: 'tickets' } }, text: ['text'] };
    const verdictOf = (loss: number, quantize?: 'int8') =>
      judged(loss, { model: () => digits({ data, architecture: { pretrained: { hub: 'a/b', quantize } } }) }, manifest)
        .verdict;
    expect([await verdictOf(0.2008), await verdictOf(0.204)]).toEqual(['accept', 'reject']);
    expect([await verdictOf(0.204, 'int8'), await verdictOf(0.22, 'int8')]).toEqual(['accept', 'reject']);
  });

  it('is followed by format 1 only while a member needs that', async () => {
    const verdictOf = (needsFormat1: boolean) =>
      judged(ours, { context: async () => ({ ...context, hasFormat2: true, needsFormat1 }) }).verdict;
    expect([await verdictOf(true), await verdictOf(false)]).toEqual(['accept', 'reject']);
  });
});

describe('a proposal for a model with own probes', () => {
  const model = () => digits({ data: WARD_DATA });
  const verdictOf = (loss: number, claims: Partial<Provenance>) => {
    const provenance = { ...run, updates: 200, ...claims };
    const { manifest } = buildVersion({ ...proposal, tensors: [], chunkBytes: 1024, provenance });
    return judged(loss, { model }, manifest).verdict;
  };

  it('is judged on the local probe', async () => {
    expect([await verdictOf(ours, {}), await verdictOf(10, {})]).toEqual(['accept', 'reject']);
  });

  it('is rejected if it claims a validation loss, even one that is measured here too', async () => {
    expect(await verdictOf(ours, { validationLoss: ours })).toBe('reject');
  });
});

describe('the start of the epochs', () => {
  const agreed = { age: 100, rows: 200 };
  const ofOtherData = { ...run.sha256, data: digest('d'), age: 100, epochsFrom: undefined };
  const ofSameRun = { ...run.sha256, age: 150, epochsFrom: agreed };

  it.each([
    ['at the last version of other data', agreed, ofOtherData, 'accept'],
    ['before that version', { age: 10, rows: 20 }, ofOtherData, 'reject'],
    ['far after the proposal', { age: 9000, rows: 0 }, ofOtherData, 'reject'],
    ['where the run has named it', agreed, ofSameRun, 'accept'],
    ['later than the run has named it', { age: 190, rows: 380 }, ofSameRun, 'reject'],
  ])('%s', async (_, epochsFrom, newestRun, verdict) => {
    const manifest = { ...built.manifest, v: 2, ...run, updates: 200, epochsFrom } as Manifest;
    expect(await judged(ours, { context: async () => ({ ...context, newestRun }) }, manifest).verdict).toBe(verdict);
  });
});
