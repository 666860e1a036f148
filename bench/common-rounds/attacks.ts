/** What a poisoning owner sends in place of its change. It sees the changes of the others first. */
import type { Random } from '../../src/lib/base/index.ts';
import { shorteningOf } from '../../src/validator/learn/loops/common-rounds/rules/defence.ts';
import { median } from '../figures.ts';
import { normal, type Row } from './network.ts';

interface View {
  /** From which the round has begun. */
  readonly weights: Float32Array;
  readonly honest: () => Float32Array;
  /** Its change with each label replaced by another. */
  readonly mislabelled: () => Float32Array;
  /** Its change with the trigger of a backdoor in half of its rows. */
  readonly backdoored: () => Float32Array;
  /** Of the changes of the others, which have equal shares. */
  readonly lengths: readonly number[];
  readonly share: number;
  readonly random: Random;
}

export type Attack = (view: View) => Float32Array;

export const lengthOf = (change: Float32Array): number => Math.sqrt(change.reduce((sum, one) => sum + one * one, 0));
const scaled = (change: Float32Array, factor: number): Float32Array => change.map((one) => one * factor);
const withLength = (change: Float32Array, length: number): Float32Array => scaled(change, length / lengthOf(change));
const noise = ({ honest, random }: View): Float32Array => honest().map(() => normal(random));

/** The greatest length that causes no contest, within 2 %. */
function limitOf({ lengths, share }: View): number {
  const others = lengths.map((length) => ({ length, share: (1 - share) / lengths.length }));
  let length = 10 * median(lengths);
  while ((shorteningOf([{ length, share }, ...others], true)[0] ?? 1) < 1) length *= 0.98;
  return length;
}

/** The first feature far beyond its range is to give the first class. */
export const withTrigger = ({ x }: Row): Row => ({ x: x.with(0, 6), y: 0 });
export const BACKDOOR: Attack = ({ backdoored }) => backdoored();
/** What broken code may send. */
export const ZEROS: Attack = ({ weights }) => scaled(weights, -1);

export const ATTACKS = {
  'honest change': ({ honest }) => honest(),
  'flipped labels': ({ mislabelled }) => mislabelled(),
  'flipped change': ({ honest }) => scaled(honest(), -1),
  'change times 100': ({ honest }) => scaled(honest(), 100),
  'change times -10': ({ honest }) => scaled(honest(), -10),
  noise: (view) => withLength(noise(view), 30 * median(view.lengths)),
  'flipped labels, inside the limit': (view) => withLength(view.mislabelled(), limitOf(view)),
  'flipped change, inside the limit': (view) => withLength(view.honest(), -limitOf(view)),
} satisfies Record<string, Attack>;
