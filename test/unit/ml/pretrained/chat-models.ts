import {
  type Checkpoint,
  type DecoderModel,
  openCheckpoint,
  openDecoder,
} from '../../../../src/ml/pretrained/index.ts';
import { tinyFolder } from './recorded-encoders.ts';

export interface Definition {
  readonly added_tokens: readonly object[];
}

/** The tiny Llama with another chat template, and with other fields in tokenizer.json. */
export async function chatModel(
  template?: string,
  changes: (given: Definition) => object = () => ({}),
): Promise<DecoderModel> {
  const llama = await openCheckpoint(tinyFolder('llama'));
  const json: Checkpoint['json'] = async (path, schema) => {
    const given = await llama.json(path, schema);
    return given && path === 'tokenizer.json' ? { ...given, ...changes(given as unknown as Definition) } : given;
  };
  return openDecoder({ ...llama, json, text: async (path) => template ?? llama.text(path) });
}
