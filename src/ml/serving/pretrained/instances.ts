import { isRecord } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { BaseInfo, RawInput } from '../../inference/index.ts';

/** What a pretrained classifier reads. `text` has the columns that it was trained on, if any. */
export interface InputKind extends Pick<BaseInfo, 'modality'> {
  readonly text?: readonly string[] | undefined;
}

/** Undefined if it is not base64. The result has memory of its own: one from Node's pool would be copied to the worker with the pool. */
export const bytesOfBase64 = (text: string): Uint8Array | undefined =>
  /[^\w+/=\r\n-]/.test(text) ? undefined : new Uint8Array(Buffer.from(text, 'base64'));

/**
 * Reads an instance: a text, a record or list with the text columns, or an image as `{"b64": ...}`. The classifier of a checkpoint,
 * which has no columns, also takes a pair of texts.
 * @throws BadInputError
 */
export function rawInputOf(instance: unknown, index: number, { modality, text: columns = [] }: InputKind): RawInput {
  if (modality === 'image') return imageOf(instance, index);
  if (typeof instance === 'string' || (columns.length === 0 && isPair(instance))) return instance;
  const cells = cellsOf(instance, columns);
  if (cells.length === Math.max(1, columns.length) && cells.every(isCell))
    return cells.map((cell) => cell ?? '').join('\n');
  const record =
    columns.length === 0
      ? ', or a list of two texts'
      : `, or an object with ${columns.map((name) => `"${name}"`).join(', ')}`;
  throw new BadInputError(`Instance ${index} must be a text${record}.`);
}

function cellsOf(instance: unknown, columns: readonly string[]): readonly unknown[] {
  if (!isRecord(instance)) return Array.isArray(instance) ? instance : [];
  if (columns.length > 0) return columns.map((name) => (Object.hasOwn(instance, name) ? instance[name] : undefined));
  return 'b64' in instance ? [] : Object.values(instance);
}

const isPair = (value: unknown): value is readonly [string, string] =>
  Array.isArray(value) && value.length === 2 && value.every((text) => typeof text === 'string');

const isCell = (value: unknown): boolean => value === null || ['string', 'number', 'boolean'].includes(typeof value);

/** As in TensorFlow Serving, the image may have the name of an input. */
function imageOf(instance: unknown, index: number): Uint8Array {
  const values = isRecord(instance) && !('b64' in instance) ? Object.values(instance) : [instance];
  const [image] = values;
  const bytes =
    values.length === 1 && isRecord(image) && typeof image.b64 === 'string' ? bytesOfBase64(image.b64) : undefined;
  if (bytes !== undefined) return bytes;
  throw new BadInputError(`Instance ${index} must be an image: {"b64": "<a PNG, JPEG or WebP file in base64>"}.`);
}
