import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { type Accusation, decodeAccusation, encodeAccusation } from '../../../../src/network/audit/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { convictionsFor } from '../../../../src/validator/evidence/announcements.ts';
import { publicModel } from '../../../../src/validator/evidence/public-model.ts';
import { WARD_DATA } from '../../ml/learning/wards.ts';
import { digits } from '../flock.ts';
import { ANNA, accuse, BERT, CHARTER, forgedAnswer, judgeOf, MODEL, never } from './fixtures.ts';

/** A validator whose costly checks find everybody guilty, so that only the cheap ones protect. */
async function credulous(charter?: () => Charter) {
  const { store, accusations } = await judgeOf(charter);
  const checked: Accusation[] = [];
  for (const reason of ['FalseClaim', 'ForgedAnswer'] as const)
    accusations.checkWith(reason, async (accusation) => (checked.push(accusation) > 0 ? 'proven' : 'refuted'));
  const judge = async (accusation: Accusation) =>
    (await accusations.judge(encodeAccusation(accusation), never)).finding;
  return { store, accusations, checked, judge };
}

describe('an accusation', () => {
  const honest = accuse(ANNA);
  const { opening } = honest;
  const answer = forgedAnswer(ANNA);
  const signing = (changed: object): Accusation => ({
    ...honest,
    opening: { ...opening, signed: { ...opening.signed, commitment: { ...opening.signed.commitment, ...changed } } },
  });
  const receipt = (changed: object): Accusation => ({
    ...answer,
    receipt: { ...answer.receipt, receipt: { ...answer.receipt.receipt, ...changed } },
  });

  it.each<[string, Accusation, string]>([
    ['an altered claim', { ...honest, opening: { ...opening, claim: { ...opening.claim, steps: 1 } } }, 'refuted'],
    ['altered terms', signing({ terms: { ...opening.signed.commitment.terms, data: 'd'.repeat(64) } }), 'refuted'],
    ['an altered run', signing({ run: 2 }), 'refuted'],
    ['an altered model', signing({ model: 'other' }), 'refuted'],
    ['an altered network', signing({ network: 'other/default' }), 'refuted'],
    ['an altered signer', signing({ validator: BERT.identity.peerId, stakeKey: BERT.stakeKey }), 'refuted'],
    ['an altered input', { ...answer, input: Uint8Array.of(1) }, 'refuted'],
    ['an altered output', receipt({ output: 'd'.repeat(64) }), 'refuted'],
    ["a claim with another's stake key", accuse({ ...BERT, stakeKey: ANNA.stakeKey }), 'undecided'],
    ["an answer with another's stake key", forgedAnswer({ ...BERT, stakeKey: ANNA.stakeKey }), 'undecided'],
    ['a claim from another network', accuse(ANNA, undefined, { network: 'other/default' }), 'undecided'],
    ['an answer from another network', forgedAnswer(ANNA, 'other/default'), 'undecided'],
    ['a claim about another model', accuse(ANNA, undefined, { model: 'other' }), 'undecided'],
  ])('with %s convicts nobody, and costs no computing', async (_what, accusation, finding) => {
    const { judge, checked, store } = await credulous();
    expect([await judge(accusation), checked, store.list()]).toEqual([finding, [], []]);
  });

  it('is computed only if the key is not convicted yet', async () => {
    const { judge, checked, store } = await credulous();
    expect([await judge(answer), await judge(honest)]).toEqual(['proven', 'proven']);
    expect(checked).toHaveLength(1);
    expect(store.list()).toMatchObject([{ reason: 'ForgedAnswer', stakeKey: ANNA.stakeKey }]);
  });

  it('is kept with the own spec instead of the one that was sent', async () => {
    const { judge, store } = await credulous();
    await judge({ ...honest, model: { name: 'x', spec: { data: 'spoilt' }, probeSeed: 0 } });
    const kept = decodeAccusation((await store.proof(store.list()[0]!))!);
    expect(kept).toMatchObject({ model: { name: 'digits', probeSeed: 7, spec: { learning: MODEL.spec.learning } } });
  });

  it('shows no password, token or Secret of the spec', () => {
    const { spec } = digits({
      data: { source: { url: 'https://me:secret@data.invalid/a.csv?token=secret' }, sha256: 'a'.repeat(64) },
      serving: { apiKeySecretRef: { name: 'secret', key: 'key' } },
    });
    const shown = publicModel({ name: 'digits', spec, probeSeed: 1 });
    expect(JSON.stringify(shown)).not.toContain('secret');
    expect(TrainingSpec.parse(shown.spec).data.source).toEqual({ url: 'https://data.invalid/a.csv' });
  });
});

describe('in a joint network', () => {
  const joint = { id: 'a'.repeat(64), owner: 'us', number: 1, blocked: [] };
  const [anna, bert] = CHARTER.members as [Charter['members'][0], Charter['members'][0]];

  it('a seat that lists the stake key of one of our validators convicts only itself', async () => {
    const seat = { ...bert, owner: 'them', stakeKey: anna.stakeKey };
    const { accusations } = await credulous(() => ({ ...CHARTER, joint, members: [anna, seat] }));
    await accusations.add(forgedAnswer({ ...BERT, stakeKey: anna.stakeKey }, joint.id));
    expect([accusations.against(seat)?.reason, accusations.against(anna)]).toEqual(['ForgedAnswer', undefined]);
  });

  it('other owners learn only of seats, and get no request that may be a private row', async () => {
    const charter = { ...CHARTER, joint, members: [{ ...anna, owner: 'us' }, bert] };
    const { accusations } = await credulous(() => charter);
    for (const signer of [ANNA, BERT]) await accusations.add(forgedAnswer(signer, joint.id));
    const told = (audience: 'own' | 'others', models = charter.models) =>
      convictionsFor(audience, { ...charter, models }, (one) => accusations.against(one)).map(({ peerId }) => peerId);
    expect(told('own')).toEqual([anna.peerId, bert.peerId]);
    expect(told('others')).toEqual([anna.peerId]);
    expect(told('others', [digits({ data: WARD_DATA })])).toEqual([]);
  });
});
