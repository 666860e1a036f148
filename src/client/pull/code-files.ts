/** The files for the weights of a Model with code. Pure. */
import { encodeSafetensors } from '../../ml/pretrained/index.ts';
import { adapterFiles, adapterOf } from './code-adapter.ts';
import { commonTensors } from './code-marks.ts';
import type { CodeDescription } from './describe-version.ts';
import type { PulledFile } from './folder.ts';

export const CODE_WEIGHTS_FILE = 'model.safetensors';

/** The last one is the one to open. */
export function codeFiles(
  all: Parameters<typeof commonTensors>[0],
  description: CodeDescription,
): readonly PulledFile[] {
  const [{ tensors, hasOwn }, adapter] = [commonTensors(all), adapterOf(description)];
  const weights = { name: CODE_WEIGHTS_FILE, content: encodeSafetensors(tensors, metadataOf(description, hasOwn)) };
  return [...(adapter === undefined ? [] : adapterFiles(adapter, tensors)), weights];
}

/** With this metadata, `murmuration.load` refuses a model whose frozen tensors are not those of the training, and adds local ones. */
const metadataOf = ({ code }: CodeDescription, hasOwn: boolean): Readonly<Record<string, string>> => ({
  ...('frozen' in code && typeof code.frozen === 'string' && { frozen: code.frozen }),
  ...((hasOwn || 'hasLocal' in code) && { local: 'true' }),
});
