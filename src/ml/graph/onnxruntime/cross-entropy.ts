import type { OnnxNode, OnnxTensor } from '../onnx-protobuf.ts';
import { Fragment } from './fragment.ts';

/** SoftmaxCrossEntropyLoss. onnxruntime's own copies the logits several times, and keeps its second result if no node reads it. */
export function crossEntropy(node: OnnxNode, constants: Map<string, OnnxTensor>): readonly OnnxNode[] {
  const [logits = '', labels = ''] = node.inputs;
  const f = new Fragment(`${node.outputs[0]}`, constants);
  const all = f.op('LogSoftmax', [logits], { outputs: node.outputs.slice(1) });
  const picked = f.op('GatherElements', [all, f.op('Reshape', [labels, f.ints(-1, 1)])], { attributes: { axis: 1 } });
  f.op('Neg', [f.op('Reshape', [picked, f.ints(-1)])], { outputs: node.outputs.slice(0, 1) });
  return f.nodes;
}
