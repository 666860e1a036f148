/**
 * The entry for computing in other modules: backends, executors, tokenized rows, and models that predict.
 * It is apart from index.ts because its types reach TensorFlow.js, and those of the users' library must not.
 */

export { headOf } from './head/predict-with-head.ts';
export { TaskRunner } from './runner/task-runner.ts';
export { chooseExecutor, exactExecutorOf, loadOptionsOf } from './runtime/executor.ts';
export { InferenceModel } from './runtime/inference-model.ts';
export { type Backend, insideWasm, loadBackend } from './runtime/tensorflow/backend.ts';
export { collectGarbage } from './thread/free-memory.ts';
export { type TokenizedRows, tokenizeRows } from './thread/lora/tokenize-rows.ts';
