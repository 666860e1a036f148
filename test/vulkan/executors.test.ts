/** Repeats the unit tests that run on every executor. In this project, setup.ts makes that executor WebGPU. */
import '../unit/ml/graph/graph.test.ts';
import '../unit/ml/pipeline/same-results.long.test.ts';
import '../unit/ml/pretrained/decoders.long.test.ts';
import '../unit/ml/pretrained/encoder.test.ts';
import '../unit/ml/pretrained/lora.test.ts';
