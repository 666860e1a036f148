export { chatTemplateOf } from './chat-template.ts';
export { generationSteps } from './generation.ts';
export { loadDecoder } from './load-decoder.ts';
export { DECODER_FAMILIES, openDecoder, openDecoderText } from './open-decoder.ts';
export type * from './types.ts';
