/** Fits an existing adapter to a base, and to the one rank and scale that a graph has. */
import { type AdapterPin, ALL_LINEAR, type Lora } from '../../../api/index.ts';
import { elementsOf, type NamedTensor } from '../../../lib/codec/index.ts';
import { GraphBuilder } from '../../graph/index.ts';
import type { AdapterInput, Checkpoint } from '../checkpoint/index.ts';
import { Network } from '../decoder/network.ts';
import { architectureOf, DECODER_FAMILIES } from '../decoder/open-decoder.ts';
import { openEncoder } from '../encoder/index.ts';
import { PretrainedError } from '../errors.ts';
import type { AdaptedModule } from './read.ts';

type Targets = Pick<AdapterPin, 'rank' | 'targetModules'>;

/** The smallest settings of LoRA that have room for these modules. */
export const targetsOf = (modules: readonly Pick<AdaptedModule, 'module' | 'rank'>[]): Targets => ({
  rank: modules.reduce((highest, { rank }) => Math.max(highest, rank), 1),
  targetModules: [...new Set(modules.map(({ module }) => module.slice(module.lastIndexOf('.') + 1)))].sort(),
});

/** The settings with which an adapter is served. @param trained those of the spec, so that its versions share the loaded base */
export const servedLora = ({ rank, targetModules }: Targets, trained: Lora | undefined): Lora =>
  // Stages load a training graph with any adapter. That must not add a copy in float32 to a quantized base.
  trained ?? { rank, alpha: rank, targetModules, quantizedBase: true };

async function inputsOf(checkpoint: Checkpoint, lora: Lora): Promise<readonly AdapterInput[]> {
  const model = DECODER_FAMILIES.includes(checkpoint.family)
    ? new Network(checkpoint, architectureOf(checkpoint, Math), Math)
    : await openEncoder(checkpoint);
  return model.forward(new GraphBuilder(), lora).adapter;
}

/** Finds A and B of a module. An encoder with a head has a prefix such as `bert.` in its names. */
function matricesIn<T extends { readonly name: string }>(tensors: readonly T[]): (module: string) => (T | undefined)[] {
  const byName = new Map(tensors.map((tensor) => [tensor.name, tensor]));
  const find = (name: string) => byName.get(name) ?? byName.get(name.slice(name.indexOf('.') + 1));
  return (module) => [find(`${module}.lora_A.weight`), find(`${module}.lora_B.weight`)];
}

/** Each module with the weights that it changes. @throws PretrainedError if the adapter is of another base */
export async function withWeights(
  adapter: readonly AdaptedModule[],
  checkpoint: Checkpoint,
): Promise<readonly (AdaptedModule & AdapterInput['adapts'])[]> {
  const matricesOf = matricesIn(await inputsOf(checkpoint, { rank: 1, targetModules: [ALL_LINEAR] }));
  return adapter.map((adapted) => {
    const { module, inputs, outputs } = adapted;
    const [a, b] = matricesOf(module);
    if (a?.shape[1] === inputs && b?.shape[0] === outputs) return { ...adapted, ...a.adapts };
    const found = a === undefined ? 'no such layer' : `[${b?.shape[0]}, ${a.shape[1]}]`;
    throw new PretrainedError(
      'PretrainedUnsupported',
      `The adapter is of another base: its ${module} has the shape [${outputs}, ${inputs}], and this base has ${found}. ` +
        'Create a Model with the base that its adapter_config.json names.',
    );
  });
}

/** Each module with its A and B in a graph. @throws PretrainedError if `lora` has no room for it */
function withMatrices<T extends { readonly name: string }>(
  adapter: readonly AdaptedModule[],
  tensors: readonly T[],
  lora: Lora,
): readonly (AdaptedModule & { readonly down: T; readonly up: T })[] {
  const matricesOf = matricesIn(tensors);
  return adapter.map((adapted) => {
    const [down, up] = matricesOf(adapted.module);
    if (down === undefined || up === undefined || adapted.rank > lora.rank) {
      const needed = targetsOf(adapter);
      throw new PretrainedError(
        'PretrainedUnsupported',
        'architecture.pretrained.lora has a lower rank or fewer layers than the adapter. ' +
          `Create a Model with lora: {rank: ${needed.rank}, targetModules: [${needed.targetModules.join(', ')}]}.`,
      );
    }
    return { ...adapted, down, up };
  });
}

/** Throws what {@link adaptedTensors} would, without making the tensors. */
export async function checkAdapter(
  adapter: readonly AdaptedModule[],
  checkpoint: Checkpoint,
  lora: Lora,
): Promise<void> {
  await withWeights(adapter, checkpoint);
  withMatrices(adapter, await inputsOf(checkpoint, lora), lora);
}

/**
 * Writes an adapter into the matrices of a graph, so that they compute the same. Ranks and modules that it lacks stay as they are.
 * @param into each B must be zero
 * @throws PretrainedError if `lora` has no room for it
 */
export function copyAdapter(adapter: readonly AdaptedModule[], into: readonly NamedTensor[], lora: Lora): void {
  const { rank: width, alpha = 2 * width } = lora;
  for (const { rank, a, b, scale, down, up } of withMatrices(adapter, into, lora)) {
    const factor = scale / (alpha / width);
    down.data.set(a);
    for (let at = 0; at < b.length; at++)
      up.data[Math.floor(at / rank) * width + (at % rank)] = factor * (b[at] as number);
  }
}

/** The tensors with which a base that is loaded with `lora` computes an adapter. @throws PretrainedError */
export async function adaptedTensors(
  adapter: readonly AdaptedModule[],
  checkpoint: Checkpoint,
  lora: Lora,
): Promise<readonly NamedTensor[]> {
  await withWeights(adapter, checkpoint);
  const inputs = await inputsOf(checkpoint, lora);
  const tensors = inputs.map(({ name, shape }) => ({ name, shape, data: new Float32Array(elementsOf(shape)) }));
  copyAdapter(adapter, tensors, lora);
  return tensors;
}
