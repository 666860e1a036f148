import { describe, expect, it } from 'vitest';
import { coreOperations } from '../../../../../src/ml/learning/thread/core/operations.ts';
import { FEATURES } from '../../../../../src/ml/learning/thread/features/list.ts';
import { OPERATIONS } from '../../../../../src/ml/learning/thread/protocol.ts';
import { imports, text } from '../../../imports.ts';

const LEARNING = 'src/ml/learning/';
const THREAD = `${LEARNING}thread/`;
const isIn = (file: string, ...places: readonly string[]): boolean => places.some((place) => file.startsWith(place));

describe('the training thread', () => {
  const outsideFeatures = imports.filter(({ from }) => isIn(from, THREAD) && !isIn(from, `${THREAD}features/`));

  it('reaches its features only through their list, and only to assemble a model and its operations', () => {
    expect(outsideFeatures.filter(({ to }) => isIn(to, `${THREAD}features/`)).map(text)).toEqual([
      `${THREAD}engine.ts imports ${THREAD}features/list.ts`,
      `${THREAD}protocol.ts imports ${THREAD}features/list.ts`,
    ]);
  });

  it('leaves audits, privacy and the rounds of workers to its features', () => {
    const folders = ['audit/', 'privacy/', 'rounds/'].map((folder) => LEARNING + folder);
    expect(outsideFeatures.filter(({ to }) => isIn(to, ...folders, 'src/network/')).map(text)).toEqual([
      // Only the type Blueprint, in which a prepared model describes itself.
      `${THREAD}prepared.ts imports ${LEARNING}rounds/setup.ts`,
    ]);
  });

  it('has a core that imports neither a feature nor the built-in model', () => {
    const allowed = ['thread/core/', 'exchange/', 'model/weight-layout.ts', 'types.ts'].map((one) => LEARNING + one);
    const ofCore = imports.filter(({ from, to }) => isIn(from, `${THREAD}core/`) && isIn(to, LEARNING));
    expect(ofCore).not.toEqual([]);
    expect(ofCore.filter(({ to }) => !isIn(to, ...allowed)).map(text)).toEqual([]);
  });

  it('has no two operations of the same name', () => {
    const names = [coreOperations, ...FEATURES.map(({ operations }) => operations)].flatMap(Object.keys);
    expect(names).toEqual(Object.keys(OPERATIONS));
  });

  it("has every operation that programs call on the users' library", () => {
    const released = `update message merge frame blend adopt evaluate analyze validate best snapshot load score predict
      validationRow repartition lend takeClaims openClaim repeat taskSetup openRound closeRound clearMomentum`;
    expect(Object.keys(OPERATIONS)).toEqual(expect.arrayContaining(released.split(/\s+/)));
  });

  it('moves weights to the thread, but copies what callers use again', () => {
    const moving = Object.entries(OPERATIONS).filter(([, { movesFirstArgument }]) => movesFirstArgument);
    expect(moving.map(([name]) => name).sort()).toEqual([
      'analyze',
      'evaluate',
      'fitScale',
      'judge',
      'load',
      'merge',
      'score',
      'validate',
    ]);
  });
});
