import { describe, expect, it } from 'vitest';
import { groupOf, validationPartOf } from '../../../../../src/validator/learn/loops/common-rounds/settings.ts';
import { loraEngine, loraSpec } from '../../../ml/learning/lora/engines.ts';
import { folder } from '../../fixtures.ts';
import { digits } from '../../flock.ts';

const learning = { commonRounds: {} };
const own = ['c', 'a', 'b'].map((name) => ({ peerId: name, name, weight: 1 }));
const FLEET = { network: 'test', own, seats: undefined };

describe('the validation rows in common rounds', () => {
  const partOf = (spec = loraSpec({ learning }), fleet: Parameters<typeof groupOf>[0] = FLEET) =>
    validationPartOf(spec, fleet, groupOf(fleet, { uid: 'uid', run: 'run' }, '2/3'), 'b');

  it('are divided only in one fleet that trains an adapter with the same held-out rows', () => {
    const ownRows = loraSpec({ learning, data: { source: {}, partition: 'own' } });
    expect(partOf()).toEqual({ index: 1, of: 3 });
    expect([partOf(ownRows), partOf(undefined, { ...FLEET, seats: own }), partOf(digits().spec)]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  it('have parts that differ, and that together give about the loss of all', async () => {
    const engine = await loraEngine('llama', await folder(), { learning, data: { split: { validationRows: 6 } } });
    const lossesOf = (of: number) =>
      Array.from({ length: of }, (_, index) => engine.validate(undefined, { index, of })!);
    const [three, eight] = [lossesOf(3), lossesOf(8)];
    expect(new Set(three).size).toBe(3);
    expect(three.reduce((sum, loss) => sum + loss) / 3).toBeCloseTo(engine.validate()!, 1);
    expect(lossesOf(1)).toEqual([engine.validate()]);
    expect(eight.slice(6)).toEqual(eight.slice(0, 2));
    engine.dispose();
  });
});
