/**
 * The server optimizers of "Adaptive Federated Optimization" (Reddi and others 2021, arXiv:2003.00295), as Flower computes them. Every member
 * takes the step itself, and the moments are a part of the agreed state. So they outlast restarts, and nobody has to be trusted with them.
 */
import type { ServerOptimizer } from '../../../../../api/index.ts';
import { littleEndian } from '../../../../../lib/codec/index.ts';
import type { Moments, Stepped } from '../rules/state.ts';
import { offsetsOf, partOf, type WeightStore } from './store.ts';
import { numbersOf } from './tensors.ts';

type Formula = (a: number, b: number, c: number) => number;

/** @param base the digest of the last result @param average that of FedAvg for the round after it */
export async function serverStep(
  store: WeightStore,
  { kind, rate, beta1, beta2 = 0, tau = 0 }: ServerOptimizer,
  { base, average, moments }: { base: string; average: string; moments: Moments | undefined },
): Promise<Stepped> {
  const steps = (moments?.steps ?? 0) + 1;
  const gain = kind === 'momentum' ? 1 : 1 - beta1;
  const first = await combine(store, [moments?.first, average, base], (m, to, from) => beta1 * m + gain * (to - from));
  if (kind === 'momentum')
    return { digest: await combine(store, [base, first], (x, m) => x + rate * m), moments: { first, steps } };
  const ofSquare: Readonly<Record<typeof kind, (v: number, square: number) => number>> = {
    adam: (v, square) => beta2 * v + (1 - beta2) * square,
    yogi: (v, square) => v - (1 - beta2) * square * Math.sign(v - square),
    adagrad: (v, square) => v + square,
  };
  const next = ofSquare[kind];
  const second = await combine(store, [moments?.second, average, base], (v, to, from) =>
    next(v, (to - from) * (to - from)),
  );
  // Flower corrects the bias of Adam with one step more than were taken.
  const size = kind === 'adam' ? (rate * Math.sqrt(1 - power(beta2, steps + 1))) / (1 - power(beta1, steps + 1)) : rate;
  const digest = await combine(store, [base, first, second], (x, m, v) =>
    m === 0 ? x : x + (size * m) / (Math.sqrt(v) + tau),
  );
  return { digest, moments: { first, second, steps } };
}

/** Math.pow may round differently on another processor. */
function power(base: number, exponent: number): number {
  if (exponent === 0) return 1;
  const half = power(base, Math.floor(exponent / 2));
  return exponent % 2 === 0 ? half * half : half * half * base;
}

/** Computes new weights from up to three, number by number. Absent ones are 0. @returns the digest */
async function combine(
  store: WeightStore,
  digests: readonly (string | undefined)[],
  formula: Formula,
): Promise<string> {
  using opened = new DisposableStack();
  const files = digests.map((digest) => (digest === undefined ? undefined : opened.use(store.open(digest))));
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const offset of offsetsOf(store.bytes)) {
      const [a, b, c] = files.map((file) => file && numbersOf(partOf(file, offset)));
      yield littleEndian((b ?? new Float32Array()).map((one, at) => formula(a?.[at] ?? 0, one, c?.[at] ?? 0)));
    }
  }
  return await store.put(pieces());
}
