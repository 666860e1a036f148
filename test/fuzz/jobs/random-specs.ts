/** The bytes that a buyer may publish as a spec. Most are valid or nearly so, since the others end at the first check. */
import { LAYERS } from '../../../src/api/index.ts';
import type { Random } from '../../../src/lib/base/index.ts';
import { agreedSpecOf, MAX_JOB_SPEC_BYTES } from '../../../src/network/joint/index.ts';
import { fieldsOf } from '../../fault/specs/fields.ts';
import { mutated, pick, type Spec } from '../../fault/specs/mutation.ts';
import { QUALITIES, valuesOf } from '../../fault/specs/values.ts';

export const TEXTS = [
  ...['', 'a', '/', 'bytes', '../..', 'constructor', 'toString', 'toJSON', 'length', '__proto__', 'relu', 'same'],
  ...['\ud800', '\ud801', '\ufeffa', '\0', '\u007f', '\u009b2J', '\u001b[2J', '\u202e', '\uffff', '\n', '"\\'],
  ...['', 'a'].map((start) => start + '\u{1f600}'.repeat(250)),
];
const NUMBERS = [0, -1, 1, 2, 10, 0.1, 2 ** 31, 2 ** 53, 2 ** 64, 1e308, -1e308, 5e-324];
const ARGUMENTS = [
  ...['units', 'activation', 'name', 'dtype', 'filters', 'kernel_size', 'strides', 'padding', 'rate', 'axis'],
  ...['target_shape', 'batch_shape', 'kernel_initializer', 'kernel_regularizer', 'class_name', 'config', 'args'],
];
/** The limit on the depth of a spec does not reach into the text of a Keras model. */
const DEEP = `${'['.repeat(12_000)}${']'.repeat(12_000)}`;
const FIELDS = fieldsOf('Model');
const data = { source: { builtin: 'digits' } };
const DIGITS = agreedSpecOf({ data }, 'job').spec;
const ADAPTERS = agreedSpecOf(
  {
    task: 'generation',
    architecture: { pretrained: { hub: 'a/b', revision: 'a'.repeat(40), lora: { rank: 4 } } },
    data: { source: { url: 'https://data.test/rows.jsonl' }, sha256: 'a'.repeat(64) },
  },
  'job',
).spec;

export const upTo = <T>(most: number, random: Random, make: (at: number) => T): T[] =>
  Array.from({ length: Math.floor(random() * (most + 1)) }, (_, at) => make(at));

function randomJson(random: Random, depth = 2): unknown {
  const plain = [() => pick(TEXTS, random), () => pick(NUMBERS, random), () => pick([null, true, false], random)];
  const nested = [
    () => upTo(3, random, () => randomJson(random, depth - 1)),
    () => randomObject(random, depth - 1),
    () =>
      Object.fromEntries(
        pick(
          [
            ['/', 'bytes'],
            ['\ud800', '\ud801'],
            ['a', '\ufeffa'],
          ],
          random,
        ).map((key) => [key, 1]),
      ),
    () => ({ toString: 1, valueOf: 1 }),
    () => upTo(30, random, Number).reduce<unknown>((inner) => [inner], 1),
  ];
  return pick<() => unknown>(depth > 0 ? [...plain, ...nested] : plain, random)();
}

const randomObject = (random: Random, depth: number): object =>
  Object.fromEntries(
    upTo(2, random, () => [pick(pick([TEXTS, ARGUMENTS], random), random), randomJson(random, depth)]),
  );

function withLayers(random: Random): Spec {
  const layer = (class_name: string) => ({
    class_name,
    config: { units: 10, ...randomObject(random, 2) },
    ...(random() < 0.2 && { [pick(['name', 'module'], random)]: pick(TEXTS, random) }),
    ...(random() < 0.2 && { inbound_nodes: [randomObject(random, 2)] }),
    ...(random() < 0.2 && { build_config: randomObject(random, 2) }),
  });
  const layers = [...upTo(1, random, () => layer(pick(LAYERS, random))), layer('Dense')];
  const keras = JSON.stringify({ class_name: pick(['Sequential', 'Functional'], random), config: { layers } });
  return { ...DIGITS, architecture: random() < 0.3 ? { keras: keras.replace('[1]', DEEP) } : { layers } };
}

function withField(spec: Spec, random: Random): Spec {
  const [field, quality] = [pick(FIELDS, random), pick(QUALITIES, random)];
  const values = [...valuesOf(field, 'valid'), ...valuesOf(field, quality), pick(TEXTS, random), randomJson(random)];
  return mutated(spec, { field, quality, value: pick(values, random), alongside: true });
}

const bytesOf = (spec: unknown, name?: string): Uint8Array =>
  new TextEncoder().encode(JSON.stringify({ v: 1, name, spec })).slice(0, MAX_JOB_SPEC_BYTES);

/** A spec that can be trained, with this value where validators ignore it. */
export const specWith = (note: unknown): Uint8Array =>
  bytesOf({
    ...DIGITS,
    architecture: { layers: [{ class_name: 'Dense', config: { units: 10 }, build_config: { note } }] },
  });

export function randomSpec(random: Random): Uint8Array {
  const ways = [
    () => bytesOf(withLayers(random)),
    () => bytesOf(withLayers(random)),
    () => bytesOf(withField(DIGITS, random)),
    () => bytesOf(withField(withField(pick([DIGITS, ADAPTERS], random), random), random)),
    () =>
      bytesOf(
        { ...pick([DIGITS, ADAPTERS], random), ...randomObject(random, 1) },
        pick(['a', pick(TEXTS, random)], random),
      ),
    () => specWith(randomJson(random)),
    () => specWith(random() < 0.2 ? upTo(7900, random, () => 0.1) : 'x'.repeat(random() * 32_000)),
    () => bytesOf(DIGITS).map((byte) => (random() < 0.002 ? random() * 256 : byte)),
  ];
  return pick(ways, random)();
}
