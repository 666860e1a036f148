/** The files for the weights of a Model with code. */
import type { TypedStream } from '../../lib/codec/index.ts';
import { streamSafetensors } from '../../ml/pretrained/index.ts';
import { adapterFiles, adapterOf } from './code-adapter.ts';
import { commonTensors } from './code-marks.ts';
import type { CodeDescription } from './describe-version.ts';
import type { PulledFile } from './folder.ts';

export const CODE_WEIGHTS_FILE = 'model.safetensors';

/** The last one is the one to open. @param all float32 numbers, with the types that they get in the files */
export async function codeFiles(all: TypedStream, description: CodeDescription): Promise<readonly PulledFile[]> {
  const [{ common, hasOwn }, adapter] = [await commonTensors(all), adapterOf(description)];
  const weights = { name: CODE_WEIGHTS_FILE, content: streamSafetensors(common, metadataOf(description, hasOwn)) };
  return [...(adapter === undefined ? [] : adapterFiles(adapter, common)), weights];
}

/** With this metadata, `murmuration.load` refuses a model whose frozen tensors are not those of the training, and adds local ones. */
const metadataOf = ({ code }: CodeDescription, hasOwn: boolean): Readonly<Record<string, string>> => ({
  ...('frozen' in code && typeof code.frozen === 'string' && { frozen: code.frozen }),
  ...((hasOwn || 'hasLocal' in code) && { local: 'true' }),
});
