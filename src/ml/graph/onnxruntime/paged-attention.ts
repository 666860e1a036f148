import { numberOf } from '../attributes.ts';
import { ONNX_TYPES, type OnnxNode, type OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment, MICROSOFT } from './fragment.ts';

type Settings = Readonly<Record<'queries' | 'keys' | 'size' | 'window' | 'firstHead' | 'stride', number>>;

/** The inputs of GraphBuilder.pagedAttention, or their parts for one sequence. */
type Inputs = Readonly<Record<'query' | 'key' | 'value' | 'pool' | 'slots', string>>;

/** See GraphBuilder.pagedAttention. onnxruntime has no such kernel for CPUs, so the caches of a layer are gathered first. */
export function pagedAttention(node: OnnxNode, constants: Map<string, OnnxTensor>): OnnxNode[] {
  const [query = '', key = '', value = '', pool = '', slots = '', spans = '', padding = ''] = node.inputs;
  const inputs = { query, key, value, pool, slots };
  const setting = (name: keyof Settings): number => numberOf(node, name) ?? -1;
  const heads = { queries: setting('queries'), keys: setting('keys'), size: setting('size') };
  const settings = { ...heads, window: setting('window'), firstHead: setting('firstHead'), stride: setting('stride') };
  const f = new Fragment(`${node.outputs[0]}`, constants);
  f.op('If', [f.op('Equal', [countOf(f, spans), f.ints(0)])], {
    outputs: node.outputs,
    attributes: f.branches(
      (inner) => attendOne(inner, inputs, settings, padding),
      (inner) => attendEach(inner, inputs, spans, settings),
    ),
  });
  return f.nodes;
}

const countOf = (f: Fragment, x: string): string => f.op('Shape', [x], { attributes: { end: 1 } });
const one = (f: Fragment): string => f.constant('int32:1', [1], Int32Array.of(1));

/** The loop over the sequences. */
function attendEach(f: Fragment, all: Inputs, spans: string, settings: Settings): string {
  const body = f.inner('body');
  const { named } = body;
  const outputs = ['firstRow', 'endRow', 'firstSlot', 'endSlot', 'rows', 'length'].map(named);
  const span = body.op('Gather', [spans, named('index')]);
  body.op('Split', [span], { outputs, attributes: { num_outputs: outputs.length } });
  const rowsOf = (x: string): string => body.op('Slice', [x, named('firstRow'), named('endRow')]);
  const lastAxis = body.constant('int32:2', [1], Int32Array.of(2));
  const slots = body.op('Slice', [all.slots, named('firstSlot'), named('endSlot'), lastAxis]);
  const own = { ...all, query: rowsOf(all.query), key: rowsOf(all.key), value: rowsOf(all.value), slots };
  const mixed = body.op('If', [body.op('Equal', [named('rows'), one(body)])], {
    attributes: body.branches(
      (inner) => attendOne(inner, own, settings),
      (inner) => attendMany(inner, own, named('length'), settings),
    ),
  });
  const done = body.op('Concat', [named('done'), mixed], { attributes: { axis: 0 } });
  const goesOn = { name: named('goesOn'), type: 'bool', shape: [] } as const;
  const loop = body.subgraph(
    [{ name: named('index'), type: 'int64', shape: [] }, goesOn, { name: named('done'), type: 'float32' }],
    [goesOn, { name: done, type: 'float32' }],
  );
  const nothing = f.constant(named('nothing'), [0, settings.queries * settings.size], new Float32Array(0));
  return f.op('Loop', [countOf(f, spans), '', nothing], {
    attributes: { body: loop },
  });
}

/** Both are [sequences, heads, slots, size]. */
function earlier(
  f: Fragment,
  { pool, slots }: Inputs,
  { keys, firstHead, stride }: Settings,
): [keys: string, values: string] {
  const gather = (first: number): string => {
    const offsets = new Int32Array(keys).map((_, head) => (first + head) * stride);
    const rows = f.op('Gather', [pool, f.op('Add', [slots, f.constant(`heads:${offsets}`, [1, keys, 1], offsets)])]);
    // onnxruntime removes this for a pool in float32.
    return f.op('Cast', [rows], { attributes: { to: ONNX_TYPES.float32 } });
  };
  return [gather(firstHead), gather(firstHead + keys)];
}

/** Flash attention. It copies the cache once more, and reads it for each head of the queries, which pays only for several rows. */
function attendMany(f: Fragment, inputs: Inputs, length: string, settings: Settings): string {
  const { queries, keys, size, window } = settings;
  const flat = (x: string, heads: number): string => f.op('Reshape', [x, f.ints(1, -1, heads * size)]);
  const added = [flat(inputs.query, queries), flat(inputs.key, keys), flat(inputs.value, keys)];
  const operands = [...added, ...earlier(f, inputs, settings), f.op('Sub', [length, one(f)]), length];
  const mixed = f.op('GroupQueryAttention', operands, {
    domain: MICROSOFT,
    outputs: ['mixed', 'keys', 'values'].map(f.named),
    attributes: { num_heads: queries, kv_num_heads: keys, local_window_size: window },
  });
  return f.op('Reshape', [mixed, f.ints(-1, queries * size)]);
}

/** For one new token of each sequence. Its score is appended to theirs, which is cheaper than appending its key. */
function attendOne(f: Fragment, inputs: Inputs, settings: Settings, padding?: string): string {
  const [keys, values] = earlier(f, inputs, settings);
  const groups = f.op('Reshape', [inputs.query, f.ints(0, settings.keys, -1, settings.size)]);
  const scaled = { domain: MICROSOFT, attributes: { transB: 1, alpha: { float: 1 / Math.sqrt(settings.size) } } };
  const scores = [keys, inputs.key].map((k) => f.op('FusedMatMul', [groups, k], scaled));
  const joined = f.op('Concat', scores, { attributes: { axis: 3 } });
  const shares = f.op('Softmax', [padding === undefined ? joined : f.op('Add', [joined, padding])]);
  const part = (from: number, to: number): string => f.op('Slice', [shares, f.ints(from), f.ints(to), f.ints(3)]);
  const mixed = f.op('Add', [f.op('MatMul', [part(0, -1), values]), f.op('Mul', [part(-1, 2 ** 31), inputs.value])]);
  return f.op('Reshape', [mixed, f.ints(-1, settings.queries * settings.size)]);
}
