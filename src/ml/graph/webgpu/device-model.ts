import type { ExternalTensor, OnnxModel, OnnxNode } from '../onnx-protobuf.ts';
import { withShaders } from './loss-operators.ts';

export interface DeviceModel {
  readonly model: OnnxModel;
  /** Weights that have become inputs. As initializers, each session would have a copy of its own. */
  readonly matrices: readonly ExternalTensor[];
  /** Those that read embedding tables, which stay in their files. */
  readonly cpuNodes: readonly string[];
}

/** Rewrites a model for the WebGPU provider. */
export function deviceModelOf(model: OnnxModel): DeviceModel {
  const { graph } = model;
  const stored = new Map(graph.initializers.flatMap((one) => ('location' in one ? [[one.name, one]] : [])));
  const isLookup = ({ op, inputs: [table = ''] }: OnnxNode): boolean => op === 'Gather' && stored.has(table);
  const matrices = new Map<string, ExternalTensor>();
  const fed = (name: string): string => {
    const tensor = stored.get(name);
    if (tensor === undefined || tensor.shape.length < 2 || !['float32', 'uint8'].includes(tensor.type)) return name;
    matrices.set(name, { ...tensor, name: `${name}:device` });
    return `${name}:device`;
  };
  const constants = new Map(graph.initializers.flatMap((one) => ('data' in one ? [[one.name, one]] : [])));
  const nodes = graph.nodes
    .flatMap((node) => withShaders(node, constants))
    .map((node) => (isLookup(node) ? node : { ...node, inputs: node.inputs.map(fed) }));
  const used = new Set(nodes.flatMap(({ inputs }) => inputs));
  const initializers = [...constants.values(), ...[...stored.values()].filter(({ name }) => used.has(name))];
  return {
    model: { ...model, graph: { ...graph, nodes, initializers, inputs: [...graph.inputs, ...matrices.values()] } },
    matrices: [...matrices.values()],
    cpuNodes: nodes.filter(isLookup).flatMap(({ outputs }) => outputs),
  };
}
