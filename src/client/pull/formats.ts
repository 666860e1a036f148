/** The formats in which a pulled model is written. */
import { access } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ModelSpec } from '../../api/index.ts';
import { littleEndian } from '../../lib/codec/index.ts';
import { ModelError } from '../../ml/data/index.ts';
import {
  headFiles,
  kerasFile,
  layersModelOf,
  type ModelDescription,
  onnxFile,
  peftFiles,
  pulledField,
} from '../../ml/learning/index.ts';
import { assemble, streamOfVersion } from '../../network/chunks/index.ts';
import { failed, usageError } from '../errors.ts';
import { adapterOf } from './code-adapter.ts';
import { CODE_WEIGHTS_FILE, codeFiles } from './code-files.ts';
import { type Described, isOfCode } from './describe-version.ts';
import { chunksInFolder, type PulledFile, Shards } from './folder.ts';
import { classNamesOf, json, type PulledVersion } from './model-files.ts';

/** For each format, the file that a library opens, and how. */
export const FORMATS = {
  tfjs: {
    file: 'model.json',
    usage: (path: string) =>
      `await tf.loadLayersModel('file://${path}')   in TensorFlow.js, with @tensorflow/tfjs-node`,
  },
  keras: { file: 'model.keras', usage: (path: string) => `keras.models.load_model('${path}')   in Keras 3` },
  onnx: { file: 'model.onnx', usage: (path: string) => `onnxruntime.InferenceSession('${path}')   in ONNX Runtime` },
  peft: {
    file: 'adapter_config.json',
    usage: (path: string) =>
      `peft.PeftModel.from_pretrained(base, '${dirname(path)}')   with the base from transformers`,
  },
  safetensors: {
    file: 'head.safetensors',
    usage: (path: string) => `safetensors.torch.load_file('${path}')   for a torch.nn.Linear on normalized embeddings`,
  },
  transformers: {
    file: 'config.json',
    usage: (path: string) => `transformers.pipeline(task, '${dirname(path)}')   in transformers`,
  },
} as const;
export type Format = keyof typeof FORMATS;

const WEIGHTS_OF_CODE = {
  file: CODE_WEIGHTS_FILE,
  usage: (path: string) => `murmuration.load(model, '${path}')   for PyTorch, or murmuration.load_weights for NumPy`,
} as const;

/** The file that a library opens, and how. */
export const mainFileOf = (format: Format, isCode: boolean) =>
  isCode && format !== 'peft' ? WEIGHTS_OF_CODE : FORMATS[format];

/** The requested format, or else the usual one for this kind of Model. @throws CommandError if the format cannot hold the model */
export function chooseFormat(
  name: string,
  { architecture, data, code }: ModelSpec,
  requested: Format | undefined,
): Format {
  const { pretrained } = architecture;
  const [kind, ...formats]: readonly [string, Format, ...Format[]] =
    code !== undefined
      ? ['only its own code knows its layers', 'safetensors', 'peft']
      : pretrained === undefined
        ? ['it has no pretrained model', 'tfjs', 'keras', 'onnx']
        : data === undefined
          ? ['it is a pretrained model without data', 'transformers']
          : pretrained.lora === undefined
            ? ['it is a head on a pretrained model', 'safetensors', 'transformers']
            : ['it is a LoRA adapter of a pretrained model', 'peft', 'transformers'];
  if (requested === undefined || formats.includes(requested)) return requested ?? formats[0];
  throw usageError(
    `The format ${requested} cannot hold model ${name}: ${kind}.`,
    `Leave out --format, or set it to ${formats.map((one) => (one === 'transformers' && data ? `${one} for the base alone` : one)).join(', or ')}.`,
  );
}

/** Refuses a model that TensorFlow.js cannot compute, before it is downloaded. @throws CommandError */
export function checkFormat(format: Format, description: Described['description']): void {
  if (isOfCode(description)) {
    if (format !== 'peft' || adapterOf(description) !== undefined) return;
    throw usageError(
      'The code of this version has not trained one adapter of peft in common rounds.',
      'Leave out --format.',
    );
  }
  try {
    if (format === 'tfjs') layersModelOf(description);
  } catch (error) {
    throw error instanceof ModelError ? failed(error.message) : error;
  }
}

/** Whether a folder has the model in this format. */
export const hasFormat = (folder: string, format: Format, description: Described['description']): Promise<boolean> =>
  access(join(folder, mainFileOf(format, isOfCode(description)).file)).then(
    () => true,
    () => false,
  );

/** What the files of a format are made from, besides the weights. */
export interface Exported extends Pick<PulledVersion, 'manifest' | 'description' | 'version' | 'release'> {
  /** For a variant of the version: it comes before the name of the file with its scaling. */
  readonly prefix?: string;
  readonly model: {
    readonly name: string;
    readonly spec: Pick<ModelSpec, 'architecture'> & Partial<Pick<ModelSpec, 'data'>>;
    readonly pin?: { readonly commit?: string | undefined } | undefined;
  };
}

/** The files of a format; the last one is the one to open. @param folder has the weights @throws CommandError */
export async function formatFiles(format: Format, pulled: Exported, folder: string): Promise<readonly PulledFile[]> {
  const { manifest, description, model, version, release } = pulled;
  const getChunk = chunksInFolder(folder, manifest);
  if (isOfCode(description))
    return codeFiles({ ...streamOfVersion(manifest, getChunk), shapes: manifest.tensors }, description);
  if (format === 'tfjs') return tfjsFiles(pulled, description);
  const tensors = await assemble(manifest, getChunk);
  const metadata = { version, task: description.task, classes: JSON.stringify(classNamesOf(description)) };
  const exported = { name: model.name, description, tensors, metadata, release };
  const { hub, claim } = model.spec.architecture.pretrained ?? {};
  const base = { repository: hub ?? claim?.path, commit: model.pin?.commit };
  try {
    if (format === 'peft' || format === 'safetensors') {
      const contents = (format === 'peft' ? peftFiles : headFiles)(description, tensors, base);
      const files = Object.entries(contents).map(([name, content]) => ({ name, content }));
      return files.sort((a, b) => Number(a.name === FORMATS[format].file) - Number(b.name === FORMATS[format].file));
    }
    return [
      { name: FORMATS[format].file, content: format === 'keras' ? await kerasFile(exported) : onnxFile(exported) },
    ];
  } catch (error) {
    throw error instanceof ModelError ? failed(error.message) : error;
  }
}

/** TensorFlow.js reads the weights from the files that the chunks were written to. */
function tfjsFiles(
  { manifest, version, release, prefix = '' }: Exported,
  description: ModelDescription,
): readonly PulledFile[] {
  const scalingName = `${prefix}group2-shard1of1.bin`;
  const { topology, scaling } = layersModelOf(description);
  const weights = (tensors: readonly { readonly name: string; readonly shape: readonly number[] }[]) =>
    tensors.map(({ name, shape }) => ({ name, shape, dtype: 'float32' }));
  const modelJson = {
    format: 'layers-model',
    generatedBy: `murmuration ${release}`,
    convertedBy: null,
    modelTopology: topology,
    weightsManifest: [
      { paths: new Shards(manifest).names, weights: weights(manifest.tensors) },
      ...(scaling.length === 0 ? [] : [{ paths: [scalingName], weights: weights(scaling) }]),
    ],
    // `murmur provenance` writes the files of earlier releases again, to compare them. No Model is restored from a variant.
    ...(prefix === '' && !/^0\.[1-3]\./.test(release) && pulledField(version, description, topology)),
  };
  const scalingFile = { name: scalingName, content: Buffer.concat(scaling.map(({ data }) => littleEndian(data))) };
  return [...(scaling.length === 0 ? [] : [scalingFile]), { name: FORMATS.tfjs.file, content: json(modelJson) }];
}
