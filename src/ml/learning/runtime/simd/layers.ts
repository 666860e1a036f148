import type { LayersModel } from '@tensorflow/tfjs-layers';
import { type Graph, isChain } from '../../model/graph-layer.ts';
import { type Shape, type Window, wholeWindow } from './window.ts';

/** A convolution, or a dense layer, which is a convolution with a window as large as the image. */
export interface WeightedLayer {
  readonly kind: 'weighted';
  readonly window: Window;
  readonly hasBias: boolean;
  /** Whether the activation is ReLU. */
  readonly isRectified: boolean;
}

/** Max pooling. */
export interface PoolingLayer {
  readonly kind: 'pooling';
  readonly window: Window;
}

export type Layer = WeightedLayer | PoolingLayer;

/** Layers that change only the shape of a record, not the order of its values. */
const RESHAPING = ['InputLayer', 'Reshape', 'Flatten'];

/** Whether the layers form a chain, and are trained by the gradient of the loss alone. */
const isPlain = ({ layers }: Graph): boolean =>
  isChain(layers) &&
  layers.every(({ config }) => config.data_format !== 'channels_first') &&
  layers.every(({ config }) =>
    Object.entries(config).every(([name, value]) => value === null || !/_(regularizer|constraint)$/.test(name)),
  );

/** Whether a model may consist of plain dense layers only. */
export const mayBeDense = (graph: Graph): boolean =>
  isPlain(graph) && graph.layers.every(({ className }) => [...RESHAPING, 'Dense', 'Activation'].includes(className));

/**
 * The layers of a model that has only dense layers, convolutions and max pooling. Undefined if it has others, or branches, frozen weights,
 * regularizers or constraints.
 */
export function layersOf(model: LayersModel & { readonly graph: Graph }): readonly Layer[] | undefined {
  if (!isPlain(model.graph) || model.trainableWeights.length !== model.weights.length) return undefined;
  const found: Layer[] = [];
  let inputShape = model.inputs[0]?.shape.slice(1) ?? [];
  for (const layer of model.layers) {
    const kind = layer.getClassName();
    const outputShape = layer.outputShape.slice(1) as number[];
    if (!RESHAPING.includes(kind)) {
      const before = found.at(-1);
      const config = layer.getConfig() as unknown as Config;
      if (kind === 'Activation' && before?.kind === 'weighted' && isSupported(config)) {
        found[found.length - 1] = { ...before, isRectified: before.isRectified || config.activation === 'relu' };
      } else {
        const next = layerOf(kind, config, {
          inputShape: inputShape as number[],
          outputShape,
          before: before?.window.outputShape,
        });
        if (next === undefined) return undefined;
        found.push(next);
      }
    }
    inputShape = outputShape;
  }
  const logits = found.at(-1)?.window.outputShape;
  return logits === undefined || logits.height * logits.width > 1 ? undefined : found;
}

/** The settings of layers that are used here. */
interface Config {
  readonly activation?: string;
  readonly useBias?: boolean;
  readonly kernelSize?: readonly [number, number];
  readonly poolSize?: readonly [number, number];
  readonly strides?: readonly [number, number];
  readonly padding?: string;
  readonly dataFormat?: string;
  readonly dilationRate?: number | readonly number[];
}

interface LayerShapes {
  /** Input and output shapes of the layer, without the batch dimension. */
  readonly inputShape: readonly number[];
  readonly outputShape: readonly number[];
  /** Output shape of the previous layer; undefined for the first one. */
  readonly before: Shape | undefined;
}

const isSupported = ({ activation }: Config): boolean => activation === 'relu' || activation === 'linear';

function layerOf(kind: string, config: Config, shapes: LayerShapes): Layer | undefined {
  const { inputShape, outputShape, before } = shapes;
  const weighted = {
    kind: 'weighted',
    hasBias: config.useBias !== false,
    isRectified: config.activation === 'relu',
  } as const;
  if (kind === 'Dense' && isSupported(config) && outputShape.length === 1) {
    const [inputs, units] = [inputShape[0] ?? 0, outputShape[0] ?? 0];
    return { ...weighted, window: wholeWindow(before ?? { height: 1, width: 1, channels: inputs }, units) };
  }
  if (kind === 'Conv2D' && isSupported(config) && [config.dilationRate ?? 1].flat().every((rate) => rate === 1)) {
    const window = slidingWindow(config.kernelSize, config, shapes);
    return window && { ...weighted, window };
  }
  // Pooling needs padded channels, which the input records lack, so it cannot be the first layer.
  if (kind === 'MaxPooling2D' && before !== undefined) {
    const window = slidingWindow(config.poolSize, config, shapes);
    return window && { kind: 'pooling', window };
  }
  return undefined;
}

/** Undefined unless the format is channels-last, or if the output of the previous layer was reshaped. */
function slidingWindow(
  sides: readonly [number, number] | undefined,
  { strides = [1, 1], padding, dataFormat }: Config,
  { inputShape: from, outputShape: to, before }: LayerShapes,
): Window | undefined {
  const [inputShape, outputShape] = [imageOf(from), imageOf(to)];
  const isSame =
    before === undefined ||
    (['height', 'width', 'channels'] as const).every((side) => before[side] === inputShape[side]);
  if (!isSame || sides === undefined || dataFormat !== 'channelsLast') return undefined;
  const [[height, width], [strideY, strideX]] = [sides, strides];
  /** Half of the total padding, rounded down. */
  const paddingOf = (inputSize: number, outputSize: number, side: number, stride: number): number =>
    padding === 'same' ? Math.max(0, Math.floor(((outputSize - 1) * stride + side - inputSize) / 2)) : 0;
  const padTop = paddingOf(inputShape.height, outputShape.height, height, strideY);
  const padLeft = paddingOf(inputShape.width, outputShape.width, width, strideX);
  return { inputShape, outputShape, height, width, strideY, strideX, padTop, padLeft };
}

const imageOf = ([height = 1, width = 1, channels = 1]: readonly number[]): Shape => ({ height, width, channels });
