export { costsOf } from './costs.ts';
export { adapterParameters, EMBEDDING_TABLE, trainingMemory } from './memory.ts';
export {
  type AdapterNetwork,
  decoderNetwork,
  encoderNetwork,
  type TokenSequence,
} from './networks.ts';
export { pipelineSession } from './pipeline-session.ts';
export { type AdapterSession, loadAdapterSession } from './session.ts';
