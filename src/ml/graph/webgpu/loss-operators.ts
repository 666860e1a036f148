import { ONNX_TYPES, type OnnxNode, type OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment } from '../onnxruntime/fragment.ts';

/** Replaces the operators of the loss, which have no shaders. All logits would otherwise go to the CPU and back. */
export function withShaders(node: OnnxNode, constants: Map<string, OnnxTensor>): readonly OnnxNode[] {
  const f = new Fragment(`${node.outputs[0]}`, constants);
  if (node.op === 'LogSoftmax') logSoftmax(f, node);
  else if (node.op === 'OneHot') oneHot(f, node);
  else return [node];
  return f.nodes;
}

function logSoftmax(f: Fragment, { inputs: [logits = ''], outputs }: OnnxNode): void {
  const shifted = f.op('Sub', [logits, f.op('ReduceMax', [logits, f.ints(1)])]);
  const total = f.op('ReduceSum', [f.op('Exp', [shifted]), f.ints(1)]);
  f.op('Sub', [shifted, f.op('Log', [total])], { outputs });
}

function oneHot(f: Fragment, { inputs: [labels = '', classes = ''], outputs }: OnnxNode): void {
  const toFloat = { attributes: { to: ONNX_TYPES.float32 } };
  const all = f.op('Range', [f.float(0), f.op('Cast', [f.op('Squeeze', [classes])], toFloat), f.float(1)]);
  const column = f.op('Unsqueeze', [f.op('Cast', [labels], toFloat), f.ints(-1)]);
  f.op('Cast', [f.op('Equal', [column, all])], { ...toFloat, outputs });
}
