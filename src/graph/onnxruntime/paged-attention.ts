import { numberOf } from '../attributes.ts';
import type { OnnxNode, OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment, MICROSOFT } from './fragment.ts';

type Settings = Readonly<Record<'queries' | 'keys' | 'size' | 'window', number>>;

/** The values of one sequence. */
interface Sequence {
  /** Its rows of `packed`. */
  readonly rows: string;
  /** Gathers [1, heads, earlier tokens, size]. Next to their use, keys and values can take turns in the processor's cache. */
  earlier(f: Fragment): readonly [keys: string, values: string];
  /** The number of earlier and new tokens. */
  readonly length: string;
}

/** See GraphBuilder.pagedAttention. onnxruntime has no such kernel for CPUs, so a loop gathers the cache of one sequence at a time. */
export function pagedAttention(node: OnnxNode, constants: Map<string, OnnxTensor>): OnnxNode[] {
  const [packed = '', pool = '', slots = '', spans = ''] = node.inputs;
  const setting = (name: string): number => numberOf(node, name) ?? -1;
  const settings = {
    queries: setting('queries'),
    keys: setting('keys'),
    size: setting('size'),
    window: setting('window'),
  };
  const { queries, keys, size } = settings;
  const outer = new Fragment(`${node.outputs[0]}`, constants);
  const body = outer.inner('body');
  const { named } = body;

  const outputs = ['firstRow', 'endRow', 'firstSlot', 'endSlot', 'length', 'isDecoding'].map(named);
  body.op('Split', [body.op('Gather', [spans, named('index')])], {
    outputs,
    attributes: { num_outputs: outputs.length },
  });
  const own = body.op('Slice', [slots, named('firstSlot'), named('endSlot')]);
  const gather = (f: Fragment, first: number): string => {
    const offsets = new Int32Array(keys).map((_, head) => (first + head) * setting('stride'));
    return f.op('Gather', [pool, f.op('Add', [own, f.constant(named(`heads${first}`), [1, keys, 1], offsets)])]);
  };
  const sequence: Sequence = {
    rows: body.op('Slice', [packed, named('firstRow'), named('endRow')]),
    earlier: (f) => [gather(f, setting('firstHead')), gather(f, setting('firstHead') + keys)],
    length: named('length'),
  };
  const branch = (name: string, attend: typeof attendOne) => {
    const f = body.inner(name);
    const result = f.op('Reshape', [attend(f, sequence, settings), f.ints(-1, queries * size)]);
    return f.subgraph([], [{ name: result, type: 'float32' }]);
  };
  const mixed = body.op('If', [body.op('Equal', [named('isDecoding'), one(body)])], {
    attributes: { then_branch: branch('one', attendOne), else_branch: branch('many', attendMany) },
  });
  const done = body.op('Concat', [named('done'), mixed], { attributes: { axis: 0 } });

  const goesOn = { name: named('goesOn'), type: 'bool', shape: [] } as const;
  const loop = body.subgraph(
    [{ name: named('index'), type: 'int64', shape: [] }, goesOn, { name: named('done'), type: 'float32' }],
    [goesOn, { name: done, type: 'float32' }],
  );
  const count = outer.op('Shape', [spans], { attributes: { end: 1 } });
  const nothing = outer.constant(named('nothing'), [0, queries * size], new Float32Array(0));
  outer.op('Loop', [count, '', nothing], { outputs: node.outputs, attributes: { body: loop } });
  return outer.nodes;
}

const one = (f: Fragment): string => f.constant('int32:1', [1], Int32Array.of(1));

/** Flash attention. It copies the cache once more, and reads it for each head of the queries, which pays only for several rows. */
function attendMany(f: Fragment, { rows, earlier, length }: Sequence, { queries, keys, window }: Settings): string {
  const inputs = [f.op('Unsqueeze', [rows, f.ints(0)]), '', '', ...earlier(f), f.op('Sub', [length, one(f)]), length];
  return f.op('GroupQueryAttention', inputs, {
    domain: MICROSOFT,
    outputs: ['mixed', 'keys', 'values'].map(f.named),
    attributes: { num_heads: queries, kv_num_heads: keys, local_window_size: window },
  });
}

/** One token sees all its slots, and so needs no mask. Its score is appended to theirs, which is cheaper than appending its key. */
function attendOne(f: Fragment, { rows, earlier }: Sequence, { queries, keys, size }: Settings): string {
  const [query, key, value] = [f.named('query'), f.named('key'), f.named('value')];
  const [earlierKeys, earlierValues] = earlier(f);
  const heads = f.op('Reshape', [rows, f.ints(1, -1, 1, size)]);
  f.op('Split', [heads, f.ints(queries, keys, keys)], { outputs: [query, key, value], attributes: { axis: 1 } });
  const groups = f.op('Reshape', [query, f.ints(1, keys, -1, size)]);
  const scaled = { domain: MICROSOFT, attributes: { transB: 1, alpha: { float: 1 / Math.sqrt(size) } } };
  const scores = [earlierKeys, key].map((k) => f.op('FusedMatMul', [groups, k], scaled));
  const shares = f.op('Softmax', [f.op('Concat', scores, { attributes: { axis: 3 } })]);
  const part = (from: number, to: number): string => f.op('Slice', [shares, f.ints(from), f.ints(to), f.ints(3)]);
  return f.op('Add', [f.op('MatMul', [part(0, -1), earlierValues]), f.op('Mul', [part(-1, 2 ** 31), value])]);
}
