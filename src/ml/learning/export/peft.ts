import { ModelError } from '../../data/index.ts';
import { encodeSafetensors, isAdapterTensor } from '../../pretrained/index.ts';
import type { ModelDescription } from '../model/description.ts';
import type { NamedTensor } from '../types.ts';

/** The pretrained model that an adapter belongs to. */
export interface PeftBase {
  /** Its name on the hub, or the path of its folder. */
  readonly repository?: string | undefined;
  readonly commit?: string | undefined;
}

/** The layers of GPT-2, whose weights are stored transposed. */
const CONV_1D = /\.c_(attn|fc|proj)$/;

/**
 * The files of a folder that peft loads, by their names. The adapter of a decoder fits AutoModelForCausalLM, and that of an encoder
 * AutoModel. An encoder's head is in files of its own.
 * @throws ModelError if the version has no adapter
 */
export function peftFiles(
  description: ModelDescription,
  tensors: readonly NamedTensor[],
  { repository, commit }: PeftBase,
): Readonly<Record<string, Uint8Array>> {
  const { lora, chatTemplate } = description.architecture.pretrained ?? {};
  const adapter = tensors.filter(isAdapterTensor);
  if (lora === undefined || adapter.length === 0)
    throw new ModelError('The format peft is for LoRA adapters, and this model has no architecture.pretrained.lora.');
  const modules = [...new Set(adapter.map(({ name }) => name.split('.').slice(0, -2).join('.')))];
  const isGeneration = description.task === 'generation';
  const config = {
    peft_type: 'LORA',
    task_type: isGeneration ? 'CAUSAL_LM' : null,
    base_model_name_or_path: repository ?? null,
    revision: commit ?? null,
    r: lora.rank,
    lora_alpha: lora.alpha ?? 2 * lora.rank,
    lora_dropout: 0,
    bias: 'none',
    target_modules: modules,
    fan_in_fan_out: modules.some((module) => CONV_1D.test(module)),
    inference_mode: true,
  };
  const named = adapter.map((tensor) => ({ ...tensor, name: `base_model.model.${tensor.name}` }));
  return {
    'adapter_config.json': json(config),
    'adapter_model.safetensors': encodeSafetensors(named),
    ...(chatTemplate !== undefined && { 'chat_template.jinja': Buffer.from(chatTemplate) }),
    ...(isGeneration ? {} : headFiles(description, tensors, { repository, commit })),
  };
}

/**
 * A head as the state of a torch.nn.Linear that gives logits, or quantities in the unit of the labels. Both scalings are part of its
 * weights. A head on frozen embeddings takes them with length 1.
 * @throws ModelError
 */
export function headFiles(
  description: ModelDescription,
  tensors: readonly NamedTensor[],
  { repository, commit }: PeftBase,
): Readonly<Record<string, Uint8Array>> {
  const { task, columns, schema, scaling, targetScaling: target = { offset: 0, factor: 1 } } = description;
  const [kernel, bias] = tensors.filter((tensor) => !isAdapterTensor(tensor));
  const units = bias?.data.length ?? 0;
  if (bias === undefined || kernel?.data.length !== columns * units)
    throw new ModelError(`The weights have no linear layer for ${columns} dimensions.`);
  const weight = new Float32Array(units * columns);
  const shifted = bias.data.map((value, unit) => {
    let sum = value / target.factor + target.offset;
    for (let column = 0; column < columns; column++) {
      const factor = typeof scaling.factor === 'number' ? scaling.factor : (scaling.factor[column] ?? 1);
      const scaled = ((kernel.data[column * units + unit] ?? 0) * factor) / target.factor;
      weight[unit * columns + column] = scaled;
      sum -= scaled * (scaling.offset?.[column] ?? 0);
    }
    return sum;
  });
  return {
    'head_config.json': json({
      task,
      labels: schema?.classes,
      base_model_name_or_path: repository,
      revision: commit,
      normalize_embeddings: description.architecture.pretrained?.lora === undefined,
    }),
    'head.safetensors': encodeSafetensors([
      { name: 'weight', shape: [units, columns], data: weight },
      { name: 'bias', shape: [units], data: shifted },
    ]),
  };
}

const json = (value: object): Uint8Array => Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`);
