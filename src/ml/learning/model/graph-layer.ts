import { ModelError } from '../../data/index.ts';
import type { JsonObject } from './layer-json.ts';

/** The name by which layers refer to the input of a graph: flat rows of scaled features. */
export const GRAPH_INPUT = 'input';

/** Sides of a tensor. Those of inputs and outputs are without the batch dimension. */
export type Shape = readonly number[];

/** A weight of a layer. In a version, its tensor is called `${layer.name}/${name}`. */
export interface LayerWeight {
  readonly name: string;
  readonly shape: Shape;
}

/** A layer whose arguments have been checked. */
export interface GraphLayer {
  /** Position and class, such as `0_dense`. It does not depend on the name in the spec. */
  readonly name: string;
  /** A class of Keras 3. Softmax has become an Activation, and spatial dropout a Dropout with `noise_shape`. */
  readonly className: string;
  /**
   * The arguments that have an effect, with the names and the meaning of Keras 3, and with defaults. Sizes of windows are lists. The
   * activation `keras2_hard_sigmoid`, clip(0.2 x + 0.5, 0, 1), does not exist in Keras 3.
   */
  readonly config: JsonObject;
  /** Names of earlier layers, or GRAPH_INPUT. */
  readonly inputs: readonly string[];
  /** Shape of the output. */
  readonly shape: Shape;
  /** In the order of Keras. */
  readonly weights: readonly LayerWeight[];
  /** For LSTM, GRU and GlobalAveragePooling1D behind an Embedding with `mask_zero`: its input. Steps whose id there is 0 are skipped. */
  readonly mask?: string;
  /** The name in the spec or file, if it has one. */
  readonly givenName?: string;
  /** For messages: `layer "dense_1" (Dense)`. */
  readonly label: string;
}

/** A model as a directed acyclic graph with one input and one output. */
export interface Graph {
  /** In topological order. The output of the last one is the logits, or the scaled quantity for regression. */
  readonly layers: readonly GraphLayer[];
  /** Sentences for the user about parts of the architecture that have no effect. */
  readonly notes: readonly string[];
}

/** Whether every layer reads only the output of the one before it. */
export const isChain = (layers: readonly Pick<GraphLayer, 'name' | 'inputs'>[]): boolean =>
  layers.every(({ inputs }, i) => inputs.length === 1 && inputs[0] === (layers[i - 1]?.name ?? GRAPH_INPUT));

/** @param why a sentence without its full stop */
export const cannotBuild = (why: string, fix = 'Fix the layers.'): ModelError =>
  new ModelError(`The architecture cannot be built: ${why}. ${fix}`);

/**
 * Handles the parts of an architecture that cannot have their effect. They are refused, unless release 0.2.0 may have trained the
 * architecture: it ignored them, and an upgrade must not stop a Model.
 */
export class Objections {
  /** Whether release 0.2.0 may have trained the architecture. */
  readonly isLenient: boolean;
  readonly notes: string[] = [];

  constructor(isLenient: boolean) {
    this.isLenient = isLenient;
  }

  /** @param outcome ends the note @throws ModelError unless lenient */
  raise(why: string, fix?: string, outcome = 'It is ignored.'): void {
    if (!this.isLenient) throw cannotBuild(why, fix);
    this.notes.push(`In the architecture, ${why}. ${outcome}`);
  }
}
