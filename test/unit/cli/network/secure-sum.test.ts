import { describe, expect, it } from 'vitest';
import { API_VERSION, completeSpec, Model, specWarnings, WrittenSpec } from '../../../../src/api/index.ts';
import { withRoundsFlags } from '../../../../src/cli/common-rounds/choice.ts';
import { memberLines, reviewRows } from '../../../../src/cli/common-rounds/lines.ts';
import { commonResultLines, commonRoundsWarnings } from '../../../../src/cli/common-rounds/result.ts';
import { checkedCosts } from '../../../../src/cli/network/approval.ts';
import { firstAgreement, successorOf } from '../../../../src/cli/network/proposal.ts';
import { reviewLines } from '../../../../src/cli/network/review.ts';
import { nextModel } from '../../../../src/cli/network/study/next-model.ts';
import { hasStopped } from '../../../../src/cli/train/ending.ts';
import {
  type Agreement,
  agreedSpecOf,
  agreementDigest,
  manifestProblems,
  maySign,
} from '../../../../src/network/joint/index.ts';
import { a, b, c, d, first, MODEL, next, ownersOf, SPEC, signed } from '../../network/joint/owners.ts';
import { convergedModel } from '../fleet/objects.ts';

const PLAIN = { ...SPEC, learning: { commonRounds: {} } };
const SUMMED = { ...SPEC, learning: { commonRounds: {}, secureSum: true } };
const PRIVATE = { ...SUMMED.learning, privacy: { epsilon: '1' } };
const SKIPPING = {
  code: { rounds: 5, tensors: { shapes: { w: [2] } } },
  learning: { ...PRIVATE, skipAbsentOwners: true },
};
const skipping = { ...MODEL, spec: agreedSpecOf(SKIPPING).spec };
const masked = { ...MODEL, spec: agreedSpecOf(SUMMED).spec };
const plain = { ...MODEL, spec: agreedSpecOf(PLAIN).spec };
const three = { ...first(a, b, c), models: [masked] };
const manifestOf = (spec: object) => ({ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'sepsis' }, spec });

describe('an agreement with a secure sum', () => {
  const refusalOf = async (agreement: Agreement, ...earlier: Agreement[]) => {
    const list = [...(await Promise.all(earlier.map((one) => signed(one, a, b, c)))), await signed(agreement, b)];
    const verdict = maySign(list, agreementDigest(agreement), a.card.authority);
    return verdict.ok ? undefined : verdict.message;
  };

  it('is signed only with three owners or more, also as a successor', async () => {
    expect(await refusalOf(three)).toBeUndefined();
    expect(await refusalOf({ ...three, owners: ownersOf([a, b]) })).toContain('needs at least 3 owners');
    expect(await refusalOf(next(three, { owners: ownersOf([a, b]) }), three)).toContain('needs at least 3 owners');
  });

  it.each(['uid-1', 'uid-2'])('is not signed if it switches the field of a Model, under %s', async (uid) => {
    const without = { ...three, models: [plain] };
    expect(await refusalOf(next(three, { models: [{ ...plain, uid }] }), three)).toContain('cannot be switched');
    expect(await refusalOf(next(without, { models: [{ ...masked, uid }] }), without)).toContain('cannot be switched');
  });

  it('is not signed if it changes the shares of a Model', async () => {
    const equal = agreedSpecOf({ ...SUMMED, learning: { ...SUMMED.learning, weighByRows: false } }).spec;
    expect(await refusalOf(next(three, { models: [{ ...masked, spec: equal }] }), three)).toContain(
      'weighByRows cannot be changed',
    );
  });

  it('is not proposed in these cases either, and the advice for an owner that leaves works', async () => {
    const newUid = () => 'uid-2';
    expect(() => firstAgreement('ward', { cards: [a.card, b.card], models: [manifestOf(SUMMED)] }, newUid)).toThrow(
      'at least 3 owners',
    );
    expect(() => successorOf(three, 2, { models: [manifestOf(PLAIN)] }, newUid)).toThrow('cannot be switched');
    expect(() => successorOf(three, 2, { removeOwners: ['c'] }, newUid)).toThrow(
      expect.objectContaining({ fix: expect.stringContaining('propose --remove-owner c --remove-model sepsis') }),
    );
    const { agreement } = successorOf(three, 2, { removeOwners: ['c'], removeModels: ['sepsis'] }, newUid);
    expect(await refusalOf(agreement, three)).toBeUndefined();
  });

  it('skips absent owners only with privacy, and if three remain', async () => {
    const problemsWith = (more: object) =>
      manifestProblems({ spec: { ...SKIPPING, learning: { ...SKIPPING.learning, ...more } } }).join();
    expect(problemsWith({})).toBe('');
    expect(problemsWith({ privacy: undefined })).toContain('learning.skipAbsentOwners needs learning.privacy');
    expect(problemsWith({ secureSum: false })).toContain('learning.skipAbsentOwners needs learning.secureSum');
    expect(await refusalOf({ ...three, models: [skipping] })).toContain('skipAbsentOwners needs at least 4 owners');
    expect(await refusalOf({ ...first(a, b, c, d), models: [skipping] })).toBeUndefined();
  });

  it('gets that field from a flag, or from an experiment', () => {
    const [without, field] = [{ ...SKIPPING, learning: PRIVATE }, { learning: { skipAbsentOwners: true } }];
    expect(withRoundsFlags(manifestOf(without), { skipAbsentOwners: true }).spec).toMatchObject(field);
    const current = { ...first(a, b, c, d), models: [{ ...MODEL, spec: agreedSpecOf(without).spec }] };
    expect(nextModel(current, { set: new Map([['learning.skipAbsentOwners', 'true']]) }).spec).toMatchObject(field);
  });

  it('warns that learning.clip has no effect', () => {
    const warningsOf = ({ learning }: typeof PLAIN) => {
      const written = WrittenSpec.parse({ ...SPEC, learning: { ...learning, clip: 'ball' } });
      return specWarnings(written, completeSpec(written));
    };
    expect([warningsOf(SUMMED), warningsOf(PLAIN)]).toEqual([
      [expect.stringContaining('learning.clip has no effect')],
      [],
    ]);
  });
});

describe('the review of a secure sum', () => {
  const reviewOf = async (agreement: Agreement, ...earlier: Agreement[]) => {
    const costs = await checkedCosts(agreement, async () => 'not asked');
    return reviewLines({ agreement, earlier, authority: a.card.authority, costs }).join('\n');
  };
  const warningsOf = async (agreement: Agreement, ...earlier: Agreement[]) =>
    (await reviewOf(agreement, ...earlier)).match(/^! .*/gm) ?? [];
  const four = next(three, { owners: ownersOf([a, b, c, d]) });

  it('says what the others learn and what is lost, and nothing that is true only without it', async () => {
    const [text, without] = [await reviewOf(four), await reviewOf({ ...four, models: [plain] })];
    expect(text).toMatch(
      /only sums over all.*experimental.*all 3 other owners would have to collude.*must be present.*poisons/s,
    );
    for (const untrue of ['learn their number', 'go on without any one', 'maxShare', 'your weights after each round'])
      expect([without.includes(untrue), text.includes(untrue)], untrue).toEqual([true, false]);
    expect(await reviewOf(three)).toContain('both other owners would have to collude');
  });

  it('says what skipping absent owners gives up', async () => {
    const text = await reviewOf({ ...four, models: [skipping] });
    expect(text).toMatch(/Any 3 of the 4 owners go on.*only your noise protects your rows/);
    expect(text).not.toMatch(/nobody trains|would have to collude/);
  });

  it('warns if an owner comes or goes, and only then', async () => {
    const exposed = [expect.stringContaining('This exposes d: the sums of sepsis')];
    expect(await warningsOf(four, three)).toEqual(exposed);
    expect(await warningsOf(next(four, { owners: three.owners }), three, four)).toEqual(exposed);
    expect(await warningsOf(next(four), three, four)).toEqual([]);
    expect(await warningsOf(next(three, { models: [{ ...masked, uid: 'again' }] }), three)).toEqual([]);
    expect(await warningsOf({ ...four, models: [plain] }, { ...three, models: [plain] })).toEqual([]);
  });

  it('warns if another Model has other shares', async () => {
    const spec = agreedSpecOf({ ...SUMMED, learning: { ...SUMMED.learning, weighByRows: false } }).spec;
    expect(await warningsOf(next(three, { models: [masked, { uid: 'other', name: 'equal', spec }] }), three)).toEqual([
      expect.stringContaining('equal weighs the owners otherwise'),
    ]);
  });

  it('warns if a Model starts again with other owners, also after an agreement without it', async () => {
    const between = { ...four, models: [] };
    expect(await warningsOf(next(between, { models: [{ ...masked, uid: 'again' }] }), three, between)).toEqual([
      expect.stringContaining('This can expose d: sepsis starts with other owners'),
    ]);
  });

  it('warns of a Model without the sum on the same rows', async () => {
    const open = { ...plain, uid: 'open', name: 'open' };
    const warned = [expect.stringContaining('No secure sum protects open.')];
    expect(await warningsOf({ ...three, models: [masked, open] })).toEqual(warned);
    expect(await warningsOf(next(three, { models: [open] }), three)).toEqual(warned);
  });
});

describe('the end of rounds with a secure sum', () => {
  const best = { cid: 'bafybest', short: 'best', age: 500, updates: 480 };
  const modelWith = (summed: object) =>
    Model.parse({
      ...manifestOf(SUMMED),
      status: {
        ...{ version: convergedModel().status?.version, bestVersion: best, versions: [best] },
        conditions: [
          {
            type: 'Improving',
            status: 'True',
            reason: 'Reconciled',
            message: '',
            lastTransitionTime: '2027-01-01T00:00:00Z',
          },
        ],
        commonRounds: { round: 20, members: [{ name: 'a', rounds: 20 }], final: true, summed },
      },
    });

  it('shows the rows and the figures of all, without an interval, since the sum hides whether a site has groups', () => {
    const tested = { rows: 100, metrics: { accuracy: '0.8' }, alone: { accuracy: '0.75' } };
    expect(commonResultLines(modelWith({ rows: 640, tested })).slice(1)).toEqual([
      'All owners together have 640 training rows.',
      'On the 100 test rows of all owners: accuracy 0.800 (alone 0.750)',
    ]);
  });

  it('names undone results and who has ended the run, and has no table of members', () => {
    const model = modelWith({ harmful: 2, endedBy: ['b'], leftOut: [{ name: 'c', rounds: 3 }] });
    expect(hasStopped(model)).toBe(true);
    expect(commonRoundsWarnings(model, { own: 'a', all: ['a', 'b', 'c'] })).toEqual([
      expect.stringContaining('The result of 2 rounds was undone'),
      expect.stringContaining('went on without c in 3 rounds'),
      expect.stringContaining('since b had nothing left to train'),
    ]);
    expect(memberLines(model, ['a', 'b', 'c']).join('\n')).not.toMatch(/MEMBER|%/);
    expect(memberLines(modelWith({ stoppedForHarm: true }), [])[1]).toBe(
      'Model sepsis: 20 rounds with a secure sum, stopped for harm',
    );
  });
});

it('the review says so if changes are rounded', () => {
  const rowsWith = (learning: object) =>
    reviewRows(completeSpec(WrittenSpec.parse({ ...SPEC, learning: { commonRounds: {}, ...learning } })), 3);
  expect(rowsWith({ compression: { bits: 4 } }).changes).toContain('rounded to 4 bits');
  expect(rowsWith({})).not.toHaveProperty('changes');
});
