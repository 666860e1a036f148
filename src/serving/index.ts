// Answers requests for predictions with TensorFlow Serving's REST API: chooses the version, loads it, checks the API key, and forwards
// what this validator cannot answer. Versions, learners and neighbours are passed in. Other modules import only this file.
export { Drain } from './drain.ts';
export { answerForwarded, Forwarder } from './forwarding.ts';
export { ModelServer } from './model-server.ts';
export { noSuchModel, type RoutesOptions, servePredictions } from './routes.ts';
export type { Training, VersionId, VersionStore } from './types.ts';
