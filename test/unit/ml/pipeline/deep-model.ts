import { encodeSafetensors } from '../../../../src/ml/pretrained/index.ts';
import { editedCheckpoint, tensorsOf } from '../pretrained/edited-checkpoint.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

export const DEEP_LAYERS = 6;

/** A folder with the tiny Llama, whose two layers are repeated with other scales. */
export async function deepLlama(parent: string): Promise<string> {
  const tensors = (await tensorsOf(tinyFolder('llama'))).flatMap((tensor) => {
    const layer = /\.layers\.(\d)\./.exec(tensor.name)?.[1];
    if (layer === undefined) return [tensor];
    return Array.from({ length: DEEP_LAYERS / 2 }, (_, copy) => ({
      ...tensor,
      name: tensor.name.replace(`.${layer}.`, `.${Number(layer) + 2 * copy}.`),
      data: tensor.data.map((value) => value * (1 - copy / 5)),
    }));
  });
  const edits = { 'config.json': { num_hidden_layers: DEEP_LAYERS }, 'model.safetensors': encodeSafetensors(tensors) };
  return editedCheckpoint(parent, 'llama', edits);
}
