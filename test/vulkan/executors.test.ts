/** Repeats the unit tests that run on every executor. In this project, setup.ts makes that executor WebGPU. */
import '../unit/ml/graph/graph.medium.test.ts';
import '../unit/ml/pipeline/same-results.medium.test.ts';
import '../unit/ml/pretrained/decoders.long.test.ts';
import '../unit/ml/pretrained/encoder.medium.test.ts';
import '../unit/ml/pretrained/lora.medium.test.ts';
