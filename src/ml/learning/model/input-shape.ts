import { elementsOf } from '../../../lib/codec/index.ts';
import type { Encoding } from '../../data/index.ts';
import type { Objections, Shape } from './graph-layer.ts';
import { shown } from './layer-json.ts';
import type { SourceModel } from './topology.ts';

/** The shape of a model's input. */
export interface RecordShape {
  /** How many numbers a record has. */
  readonly columns: number;
  /** Shape of a record, if it is not a flat row. */
  readonly shape?: readonly number[] | undefined;
  /** What the first layer gets instead of these numbers. */
  readonly encoding?: Encoding | undefined;
}

/** Number of inputs of the first layer. */
export const inputsOf = ({ columns, encoding }: RecordShape): number => encoding?.length ?? columns;

/** Layers that work on inputs of any rank, and keep it. */
const ANY_RANK = ['Activation', 'BatchNormalization', 'Dense', 'Dropout', 'LayerNormalization', 'Rescaling'];

/** The shape that flat rows get before the first layer; undefined if they stay flat. @throws ModelError */
export function inputShapeOf(model: SourceModel, record: RecordShape, objections: Objections): Shape | undefined {
  const { shape = [] } = record;
  const declared = declaredShape(model, record, objections);
  if (declared !== undefined && !(objections.isLenient && isShapeIgnored(model, shape))) {
    return declared.length > 1 ? declared : undefined;
  }
  const first = model.layers[0]?.className;
  if (shape.length < 2 || first === 'Reshape') return undefined;
  return shape.length === 2 && first?.endsWith('Conv2D') ? [...shape, 1] : shape;
}

/** Whether release 0.2.0, which did not read the declared shape, had a shape that the layers work with. Names of weights depend on it. */
function isShapeIgnored({ layers }: SourceModel, shape: Shape): boolean {
  const demanding = layers.find(({ className }) => !ANY_RANK.includes(className))?.className;
  return shape.length > 1 || demanding === undefined || demanding === 'Reshape' || demanding === 'Embedding';
}

/** The input shape that the model states, if it fits the records. */
function declaredShape(model: SourceModel, record: RecordShape, objections: Objections): Shape | undefined {
  const first = model.input ?? model.layers[0];
  const { batch_shape, batch_input_shape, input_shape, shape } = first?.config ?? {};
  const batched = batch_shape ?? batch_input_shape;
  const sides = Array.isArray(batched) ? batched.slice(1) : (input_shape ?? shape);
  if (!Array.isArray(sides)) return undefined;
  const actual = record.shape ?? [record.columns];
  const known = elementsOf(sides.flatMap((side) => (side === null ? [] : [Number(side)])));
  const isOneOpen = sides.filter((side) => side === null).length === 1;
  const filled = sides.map((side, i) => Number(side ?? (isOneOpen ? record.columns / known : actual[i])));
  const isWhole = filled.length <= 4 && filled.every((side) => Number.isSafeInteger(side) && side > 0);
  if (isWhole && elementsOf(filled) === record.columns && !isRearranged(filled, actual)) return filled;
  objections.raise(
    `${first?.label} takes records of shape ${shown(sides)}, but those of the data have the shape ${shown(actual)}`,
    'Change the input of the model, or data.shape. "murmur data" shows the number of features.',
    'The shape of the data is used.',
  );
  return undefined;
}

/** Whether two shapes have equally many sides above 1, but different ones, as with channels first and channels last. */
function isRearranged(one: Shape, other: Shape): boolean {
  const [a = [], b = []] = [one, other].map((shape) => shape.filter((side) => side > 1));
  return a.length === b.length && a.some((side, i) => side !== b[i]);
}
