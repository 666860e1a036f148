import { describe, expect, test } from 'vitest';
import {
  codeVolumeBytes,
  completeSpec,
  KINDS,
  ModelSpec,
  maxShareWarnings,
  specWarnings,
  WrittenSpec,
  withValue,
} from '../../../src/api/index.ts';

const learning = { commonRounds: {} };
const TABLE = { data: { source: { builtin: 'digits' }, partition: 'byLabel' }, learning };
const CODE = { code: { runtime: 'torch' }, learning };
const warningsOf = (given: object) => {
  const written = WrittenSpec.parse(given);
  return specWarnings(written, completeSpec(written));
};

describe('learning.commonRounds', () => {
  test.each([
    ['data', undefined],
    ['learning.strategy', 'outer'],
    ['learning.clip', 'curvature'],
    ['learning.tokens', {}],
    ['learning.compression.partitions', 4],
    ['learning.epochs', 2],
    ['data.users', {}],
  ])('is refused if %s is %j', (path, value) => {
    const messages = ModelSpec.safeParse(withValue(TABLE, path, value)).error?.issues.map(({ message }) => message);
    expect(messages?.find((one) => one.includes('learning.commonRounds'))).toContain(path);
  });

  test('with learning.secureSum, a target is accepted, but training cannot stop at it', () => {
    const messagesOf = (more: object) =>
      ModelSpec.safeParse({
        ...TABLE,
        learning: { ...learning, secureSum: true, target: { metric: 'accuracy', value: '0.9' }, ...more },
      }).error?.issues.map(({ message }) => message);
    expect(messagesOf({ stopAtTarget: true })).toEqual([expect.stringMatching(/^learning.stopAtTarget cannot be/)]);
    expect(messagesOf({ earlyStopping: {} })).toBeUndefined();
  });

  test('can be changed, but neither added nor removed', () => {
    const modelOf = (commonRounds?: object) => ({
      spec: ModelSpec.parse(withValue(TABLE, 'learning.commonRounds', commonRounds)),
    });
    const violated = (now?: object, before?: object) =>
      KINDS.Model.violatedTransitions(modelOf(now), modelOf(before)).length;
    expect([violated({ maxShare: '0.5' }, {}), violated({}, undefined), violated(undefined, {})]).toEqual([0, 1, 1]);
  });

  test.each([TABLE, CODE])('has no warnings for defaults', (written) => {
    expect(warningsOf(written)).toEqual([]);
  });

  test.each([
    ['learning.merge', 'mean'],
    ['learning.peers', 'exponential'],
    ['learning.fanout', 3],
  ])('says that %s has no effect', (path, value) => {
    expect(warningsOf(withValue(CODE, path, value))).toEqual([expect.stringContaining(`${path} has no effect`)]);
  });

  test('says that 8 bits have no effect, only with a secure sum', () => {
    const packed = withValue(CODE, 'learning.compression.bits', 8);
    expect([packed, withValue(packed, 'learning.secureSum', true)].map(warningsOf)).toEqual([
      [],
      [expect.stringContaining('bits has no effect')],
    ]);
  });

  test('warns of a maxShare outside a joint network, and below an equal share', () => {
    const spec = withValue(TABLE, 'learning.commonRounds.maxShare', '0.25');
    expect([undefined, 3, 4].map((owners) => maxShareWarnings(spec, owners).length)).toEqual([1, 1, 0]);
  });

  test('needs room for late changes only where rounds are asynchronous', () => {
    const bytes = (learning: object) => codeVolumeBytes(1e8, ModelSpec.parse({ ...CODE, learning }));
    const [usual, late] = [bytes({ commonRounds: {} }), bytes({ commonRounds: { asynchronous: true } })];
    const ofGossip = (more: object) =>
      codeVolumeBytes(1e8, { code: {}, versions: {}, learning: { strategy: 'gossip', ...more } });
    expect(late).toBeGreaterThan(usual);
    expect([ofGossip({}), ofGossip({ privacy: {} })]).toEqual([late, usual]);
  });

  test('needs room for the weights of each member', () => {
    const bytes = (validators: number) => codeVolumeBytes(1e8, ModelSpec.parse(CODE), validators);
    expect(bytes(40) - bytes(30)).toBeGreaterThanOrEqual(10 * 4e8);
  });
});
