// Answers requests for predictions with TensorFlow Serving's REST API, the Open Inference Protocol and OpenAI's API: chooses the version,
// loads it, checks the API key, signs answers, and forwards what this validator cannot answer.
// Versions, bases, learners and neighbours are passed in. Other modules import only this file.
export { checkApiKey, requireApiKeys } from './api-key.ts';
export { admitOrigin, answerPreflights, namesOrigin } from './browsers.ts';
export type { CodePods } from './code/code-weights.ts';
export { bytesOf, type CodeInputs, fitsShape, rowsOf, splitRows, type Tensor, tensorHead } from './code/tensors.ts';
export { Demand } from './demand.ts';
export { Drain } from './drain.ts';
export { ModelServer } from './model-server.ts';
export { serveOpenInference } from './open-inference/routes.ts';
export { type OpenAiRoutesOptions, serveOpenAi } from './openai/routes.ts';
export { useOf } from './pretrained/pretrained-weights.ts';
export type { Sign } from './receipts/answer-twice.ts';
export { Repeater } from './receipts/repeat-answer.ts';
export { signsAlways } from './receipts/signable.ts';
export { noSuchModel, type RoutesOptions, servePredictions } from './routes.ts';
export { answerChecks, answerForwarded, streamForwarded } from './routing/answer-peers.ts';
export {
  Forwarder,
  type ForwarderOptions,
} from './routing/forwarder.ts';
export type { Answer, Call, LastWeights, Training, VersionId, VersionStore } from './types.ts';
export { openAiModelOf } from './verbs.ts';
export { noSuchVersion, versionNamed } from './version-names.ts';
