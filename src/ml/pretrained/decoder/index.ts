export { chatTemplateOf } from './chat-template.ts';
export { Decoding } from './decoding.ts';
export { syntaxErrorIn } from './limited-template.ts';
export { loadDecoder, loadStepper } from './load-decoder.ts';
export { DECODER_FAMILIES, openDecoder, openDecoderText } from './open-decoder.ts';
export type * from './steps/types.ts';
export { THOUGHT, type ThoughtState, thoughtStateOf } from './thoughts.ts';
export { type ToolFormat, triggersOf } from './tools/formats.ts';
export type * from './types.ts';
