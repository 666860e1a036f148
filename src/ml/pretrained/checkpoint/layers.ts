import { ALL_LINEAR, type Lora } from '../../../api/index.ts';
import type { NamedTensor } from '../../../lib/codec/index.ts';
import type { GraphBuilder, StoredTensor, Tensor, Value } from '../../graph/index.ts';
import { malformed, PretrainedError } from '../errors.ts';
import type { Checkpoint } from './checkpoint.ts';

/** A matrix of a LoRA adapter, which is an input of the graph. It is named `<module>.lora_A.weight` or `<module>.lora_B.weight`. */
export interface AdapterInput {
  readonly name: string;
  /** [rank, inputs] for A, and [outputs, rank] for B. */
  readonly shape: readonly [number, number];
  readonly value: Value;
  /** The matrix of the base. See LinearOptions. */
  readonly adapts: { readonly weight: StoredTensor; readonly isConv1D: boolean };
}

export const isAdapterTensor = ({ name }: { readonly name: string }): boolean => /\.lora_[AB]\.weight$/.test(name);

export const adapterFeeds = (adapter: readonly NamedTensor[]): Readonly<Record<string, Tensor>> =>
  Object.fromEntries(adapter.map((tensor) => [tensor.name, tensor]));

export interface LayersOptions {
  /** The names that a tensor may have in the file, given its name in transformers. */
  readonly spellings: (name: string) => readonly string[];
  readonly lora?: Lora | undefined;
  /** The modules that peft adapts in this family, unless it is told otherwise. */
  readonly defaultTargets: readonly string[];
}

export interface LinearOptions {
  /** Default: true. */
  readonly hasBias?: boolean;
  /** The weights are [inputs, outputs], as in GPT-2. */
  readonly isConv1D?: boolean;
}

/** Adds the modules of a checkpoint to a graph. Modules are named as in transformers. Methods throw PretrainedError. */
export class Layers {
  readonly g: GraphBuilder;
  /** The hidden state before each block of an encoder. */
  readonly blockInputs: Value[] = [];
  readonly #checkpoint: Checkpoint;
  readonly #options: LayersOptions;
  readonly #adapter: AdapterInput[] = [];
  readonly #linear = new Set<string>();

  constructor(g: GraphBuilder, checkpoint: Checkpoint, options: LayersOptions) {
    this.g = g;
    this.#checkpoint = checkpoint;
    this.#options = options;
  }

  has(name: string): boolean {
    return this.#options.spellings(name).some((one) => this.#checkpoint.tensors.has(one));
  }

  /** @param shape what config.json implies */
  weight(name: string, shape: readonly number[]): Value {
    return this.g.weight(this.stored(name, shape));
  }

  /** A tensor that is checked like a weight, but is not added to the graph. */
  stored(name: string, shape: readonly number[]): StoredTensor {
    const [tensor] = this.#options.spellings(name).flatMap((one) => this.#checkpoint.tensors.get(one) ?? []);
    if (tensor === undefined) throw malformed(`The model has no floating-point tensor ${name}`);
    if (tensor.shape.join() !== shape.join())
      throw malformed(`Tensor ${name} has the shape [${tensor.shape}], but config.json implies [${shape}]`);
    return tensor;
  }

  /** A linear layer, with an adapter if it is a target of LoRA. `x` is [rows, inputs]. */
  linear(module: string, x: Value, inputs: number, outputs: number, options: LinearOptions = {}): Value {
    const { g } = this;
    const { hasBias = true, isConv1D = false } = options;
    const adapts = {
      weight: this.stored(`${module}.weight`, isConv1D ? [inputs, outputs] : [outputs, inputs]),
      isConv1D,
    };
    const weight = g.weight(adapts.weight);
    const bias = hasBias ? this.weight(`${module}.bias`, [outputs]) : undefined;
    const y = g.gemm(x, weight, { bias, transB: !isConv1D });
    this.#linear.add(module);
    const { lora } = this.#options;
    if (lora === undefined || !this.#targets().some((target) => matches(module, target))) return y;
    const { rank, alpha = 2 * rank } = lora;
    const down = g.gemm(x, this.#input(`${module}.lora_A.weight`, [rank, inputs], adapts), { transB: true });
    const up = this.#input(`${module}.lora_B.weight`, [outputs, rank], adapts);
    return g.add(y, g.gemm(g.mul(down, alpha / rank), up, { transB: true }));
  }

  layerNorm(module: string, x: Value, size: number, epsilon: number): Value {
    return this.g.layerNorm(x, this.weight(`${module}.weight`, [size]), this.weight(`${module}.bias`, [size]), epsilon);
  }

  /** The inputs of all adapters so far. Each target of LoRA must have matched a module by now. */
  adapter(): readonly AdapterInput[] {
    const modules = [...this.#linear];
    const unknown = this.#targets().find((target) => !modules.some((module) => matches(module, target)));
    if (unknown === undefined) return [...this.#adapter];
    const known = new Set(modules.map((module) => module.split('.').at(-1)));
    throw new PretrainedError(
      'PretrainedUnsupported',
      `architecture.pretrained.lora.targetModules has "${unknown}", which is no linear layer of this model. Use some of: ${[...known].join(', ')}.`,
    );
  }

  #targets(): readonly string[] {
    const { lora, defaultTargets } = this.#options;
    return lora === undefined ? [] : (lora.targetModules ?? defaultTargets);
  }

  #input(name: string, shape: readonly [number, number], adapts: AdapterInput['adapts']): Value {
    const value = this.g.input(name, 'float32', shape);
    this.#adapter.push({ name, shape, value, adapts });
    return value;
  }
}

const matches = (module: string, target: string): boolean =>
  target === ALL_LINEAR || module === target || module.endsWith(`.${target}`);
