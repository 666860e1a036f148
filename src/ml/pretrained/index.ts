// Pretrained transformers in the format of Hugging Face: the hub, checkpoints, model families, embedding, generation, LoRA and stages.
// Files are fetched by a function that is passed in. It imports base, api, codec, disk, data, graph and pipeline. Other modules import only this file.

export { checkSettings } from './check-settings.ts';
export * from './checkpoint/index.ts';
export * from './decoder/index.ts';
export * from './encoder/index.ts';
export { PretrainedError } from './errors.ts';
export * from './hub/index.ts';
export { inspectCheckpoint } from './inspect.ts';
export * from './lora/index.ts';
export * from './peft/index.ts';
export * from './stages/index.ts';
