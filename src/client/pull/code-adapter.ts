/** Writes the weights of code as the files of peft, if they are an adapter. Pure. */
import { CodeAdapter, fieldAt } from '../../api/index.ts';
import type { TensorStream } from '../../lib/codec/index.ts';
import { streamSafetensors } from '../../ml/pretrained/index.ts';
import type { CodeDescription } from './describe-version.ts';
import type { PulledFile } from './folder.ts';
import { json } from './model-files.ts';

export const adapterOf = ({ code }: CodeDescription): CodeAdapter | undefined =>
  CodeAdapter.safeParse(fieldAt(code, 'adapter')).data;

export function adapterFiles(
  { name: adapter, config }: CodeAdapter,
  { shapes, pieces }: TensorStream,
): readonly PulledFile[] {
  const renamed = shapes.map((tensor) => ({ ...tensor, name: savedName(tensor.name, adapter) }));
  return [
    { name: 'adapter_model.safetensors', content: streamSafetensors({ shapes: renamed, pieces }, { format: 'pt' }) },
    { name: 'adapter_config.json', content: json({ base_model_name_or_path: null, ...config, inference_mode: true }) },
  ];
}

/** peft leaves the name of the adapter out of its file. python/murmuration/pytorch/adapter.py checks this rule against peft. */
const savedName = (name: string, adapter: string): string =>
  `${name}.`
    .replaceAll(`.modules_to_save.${adapter}.`, '.')
    .replaceAll(`.lora_magnitude_vector.${adapter}.weight`, '.lora_magnitude_vector')
    .replaceAll(`.${adapter}.`, '.')
    .slice(0, -1);
