export { type Checkpoint, openCheckpoint } from './checkpoint.ts';
export * from './files.ts';
export { type AdapterInput, adapterFeeds, isAdapterTensor } from './layers.ts';
export { type LoadModelOptions, loadSession, memoryFor } from './load-session.ts';
export {
  encodeSafetensors,
  parseSafetensorsHeader,
  readSafetensorsHeader,
  type SafetensorsEntry,
  streamSafetensors,
} from './safetensors.ts';
export type { Tokenizer } from './tokenizer.ts';
