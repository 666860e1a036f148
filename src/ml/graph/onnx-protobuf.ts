/** Encodes a graph of ONNX operators as a ModelProto. Field numbers are those of onnx.proto. It knows nothing of layers. */
import { littleEndian } from '../../lib/codec/index.ts';

/** Values of TensorProto.DataType. */
export const ONNX_TYPES = {
  float32: 1,
  uint8: 2,
  int8: 3,
  int32: 6,
  int64: 7,
  bool: 9,
  float16: 10,
  bfloat16: 16,
} as const;

/** An attribute of a node. Plain numbers are integers. */
export type OnnxAttribute =
  | number
  | string
  | { readonly ints: readonly number[] }
  | { readonly float: number }
  | { readonly graph: OnnxGraph };

export interface OnnxNode {
  readonly op: string;
  /** Default: the standard operators. */
  readonly domain?: string;
  /** Names of values. An empty name leaves out an optional input or output. */
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  readonly attributes: Readonly<Record<string, OnnxAttribute>>;
}

export interface OnnxTensor {
  readonly name: string;
  readonly shape: readonly number[];
  readonly data: Float32Array | BigInt64Array | Int32Array | Uint8Array;
}

/** A tensor whose bytes are in another file. */
export interface ExternalTensor {
  readonly name: string;
  readonly type: keyof typeof ONNX_TYPES;
  readonly shape: readonly number[];
  /** Path of the file, relative to the model's folder. */
  readonly location: string;
  readonly offset: number;
  readonly length: number;
}

/** An input or output of the graph. A side that is given as a name may have any size. */
export interface OnnxValue {
  readonly name: string;
  readonly type: keyof typeof ONNX_TYPES;
  /** Absent: it is inferred. */
  readonly shape?: readonly (number | string)[];
}

export interface OnnxGraph {
  readonly name: string;
  /** In topological order. */
  readonly nodes: readonly OnnxNode[];
  readonly initializers: readonly (OnnxTensor | ExternalTensor)[];
  readonly inputs: readonly OnnxValue[];
  readonly outputs: readonly OnnxValue[];
}

export interface OnnxModel {
  readonly irVersion: number;
  /** Version of the standard operators. */
  readonly opset: number;
  /** Versions of other sets of operators. */
  readonly domains?: Readonly<Record<string, number>>;
  readonly producer: { readonly name: string; readonly version: string };
  readonly metadata: Readonly<Record<string, string>>;
  readonly graph: OnnxGraph;
}

/** Encoded fields. They are joined once, at the end, so that weights are not copied for each level of nesting. */
type Fields = readonly Uint8Array[];

/** The bytes of an .onnx file. */
export function encodeOnnx(model: OnnxModel): Uint8Array {
  return Buffer.concat([
    ...integer(1, model.irVersion),
    ...text(2, model.producer.name),
    ...text(3, model.producer.version),
    ...nested(7, graphFields(model.graph)),
    ...nested(8, integer(2, model.opset)),
    ...Object.entries(model.domains ?? {}).flatMap(([name, version]) =>
      nested(8, [...text(1, name), ...integer(2, version)]),
    ),
    ...entries(14, model.metadata),
  ]);
}

const graphFields = (graph: OnnxGraph): Fields => [
  ...graph.nodes.flatMap((node) => nested(1, nodeFields(node))),
  ...text(2, graph.name),
  ...graph.initializers.flatMap((tensor) =>
    nested(5, 'data' in tensor ? tensorFields(tensor) : externalFields(tensor)),
  ),
  ...graph.inputs.flatMap((value) => nested(11, valueFields(value))),
  ...graph.outputs.flatMap((value) => nested(12, valueFields(value))),
];

const nodeFields = ({ op, domain, inputs, outputs, attributes }: OnnxNode): Fields => [
  ...inputs.flatMap((name) => text(1, name)),
  ...outputs.flatMap((name) => text(2, name)),
  ...text(3, outputs.find((name) => name !== '') ?? op),
  ...text(4, op),
  ...Object.entries(attributes).flatMap(([name, value]) => nested(5, [...text(1, name), ...attributeFields(value)])),
  ...(domain === undefined ? [] : text(7, domain)),
];

/** The value, and its AttributeType in field 20. */
function attributeFields(value: OnnxAttribute): Fields {
  if (typeof value === 'number') return [...integer(3, value), ...integer(20, 2)];
  if (typeof value === 'string') return [...text(4, value), ...integer(20, 3)];
  if ('float' in value) return [...float(2, value.float), ...integer(20, 1)];
  if ('ints' in value) return [...value.ints.flatMap((one) => integer(8, one)), ...integer(20, 7)];
  return [...nested(6, graphFields(value.graph)), ...integer(20, 5)];
}

function typeOf(data: OnnxTensor['data']): number {
  if (data instanceof Float32Array) return ONNX_TYPES.float32;
  if (data instanceof Int32Array) return ONNX_TYPES.int32;
  return data instanceof Uint8Array ? ONNX_TYPES.uint8 : ONNX_TYPES.int64;
}

const tensorFields = ({ name, shape, data }: OnnxTensor): Fields => [
  ...shape.flatMap((side) => integer(1, side)),
  ...integer(2, typeOf(data)),
  ...text(8, name),
  ...nested(9, [data instanceof Uint8Array ? data : littleEndian(data)]),
];

const externalFields = ({ name, type, shape, location, offset, length }: ExternalTensor): Fields => [
  ...shape.flatMap((side) => integer(1, side)),
  ...integer(2, ONNX_TYPES[type]),
  ...text(8, name),
  ...entries(13, { location, offset: String(offset), length: String(length) }),
  ...integer(14, 1),
];

function valueFields({ name, type, shape }: OnnxValue): Fields {
  const sides = shape?.flatMap((side) => nested(1, typeof side === 'string' ? text(2, side) : integer(1, side)));
  return [
    ...text(1, name),
    ...nested(2, nested(1, [...integer(1, ONNX_TYPES[type]), ...(sides ? nested(2, sides) : [])])),
  ];
}

const WIRE = { varint: 0, bytes: 2, fixed32: 5 } as const;
const tag = (field: number, wire: number): Uint8Array => varint(field * 8 + wire);

const integer = (field: number, value: number): Fields => [tag(field, WIRE.varint), varint(value)];
const float = (field: number, value: number): Fields => [
  tag(field, WIRE.fixed32),
  littleEndian(Float32Array.of(value)),
];
const text = (field: number, value: string): Fields => nested(field, [Buffer.from(value)]);
const entries = (field: number, values: Readonly<Record<string, string>>): Fields =>
  Object.entries(values).flatMap(([key, value]) => nested(field, [...text(1, key), ...text(2, value)]));
const nested = (field: number, fields: Fields): Fields => [
  tag(field, WIRE.bytes),
  varint(fields.reduce((sum, { length }) => sum + length, 0)),
  ...fields,
];

/** Negative numbers are written as their two's complement of 64 bits. */
function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(rest));
}
