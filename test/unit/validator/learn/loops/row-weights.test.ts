import { describe, expect, it } from 'vitest';
import { ModelSpec, weighsByRows } from '../../../../../src/api/index.ts';
import { RowWeights } from '../../../../../src/validator/learn/loops/row-weights.ts';

/** Of a seat with 1000 rows. */
function weightsAfter(claims: Readonly<Record<string, number | undefined>>): RowWeights {
  const members = ['self', 'anna', 'bert'];
  const weights = new RowWeights({ members: () => members, isForeign: (peer) => !members.includes(peer) });
  weights.trained(1000);
  for (const [peer, rows] of Object.entries(claims)) weights.heard(peer, rows);
  return weights;
}

describe('weights by rows', () => {
  it.each([
    [250, 0.25],
    [1e12, 1],
    [undefined, 1],
  ])('give a peer that claims %s rows the weight %d', (anna, weight) => {
    expect(weightsAfter({ anna }).weightOf('anna')).toBe(weight);
  });

  it('tell other owners the rounded rows of the fleet', () => {
    expect(weightsAfter({ anna: 50_000, bert: 11, north: 5000 }).claimTo('north')).toBe(51_000);
  });

  it('let no lying owner silence the others', () => {
    expect(weightsAfter({ south: 1e12, north: 3000 }).weightOf('north')).toBe(1);
  });
});

describe('learning.weighByRows', () => {
  const data = { source: { builtin: 'spambase' }, partition: 'own' };
  const privacy = { epsilon: '3' };

  it.each([
    [false, 'mlp', {}],
    [true, 'mlp', { weighByRows: true }],
    [true, 'tabular', {}],
    [false, 'tabular', { weighByRows: false }],
    [false, 'tabular', { privacy }],
  ])('is %s with the preset %s and %j', (is, preset, learning) => {
    expect(weighsByRows(ModelSpec.parse({ architecture: { preset }, data, learning }))).toBe(is);
  });

  it.each([{ privacy }, { strategy: 'outer' }])('is refused with %j', (more) => {
    expect(() => ModelSpec.parse({ data, learning: { weighByRows: true, ...more } })).toThrow('weighByRows needs');
  });
});
