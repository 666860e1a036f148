/** The benchmarks that `npm run bench` lists and starts. */
import { join } from 'node:path';
import { IMAGE_ENV, IMAGE_FLAGS } from './process.ts';

export interface Benchmark {
  /** What it measures, in one line. */
  readonly summary: string;
  /** The absolute path of a program, and its first arguments. The user's arguments follow them. */
  readonly command: readonly [string, ...string[]];
  /** Variables that are added to the environment. */
  readonly env?: Readonly<Record<string, string>>;
}

const script = (file: string, nodeFlags: readonly string[] = []): Benchmark['command'] => [
  process.execPath,
  ...nodeFlags,
  join(import.meta.dirname, file),
];

const forgeTest = (contract: string): Benchmark['command'] => [
  join(import.meta.dirname, '../tools/contracts.sh'),
  ...`forge test -vv --match-contract ${contract}`.split(' '),
];

export const BENCHMARKS: Readonly<Record<string, Benchmark>> = {
  audits: {
    summary: 'What audits cost, and whether cheating pays',
    command: script('audits/main.ts'),
  },
  calibration: {
    summary: 'Calibration error and log loss of the preset tabular',
    command: script('calibration/main.ts'),
  },
  churn: {
    summary: 'Memory, files and metric series while Models come and go for an hour',
    command: script('churn/main.ts'),
  },
  'code-rounds': {
    summary: 'Time of a round with 11 and 110 million weights, compared with Flower, NVFlare and Gloo',
    command: script('code-speed/sizes/main.ts'),
  },
  'code-serving': {
    summary: 'Requests a second and latency of a PyTorch script that is served, compared with KServe and LitServe',
    command: script('code-serving/main.ts'),
  },
  'code-size': {
    summary: 'Memory of validators that train all of BERT-base with a PyTorch loop',
    command: script('code-size/main.ts'),
  },
  'code-speed': {
    summary: 'Time of a Flower app to its target, compared with Flower and with one validator',
    command: script('code-speed/main.ts'),
  },
  'common-rounds': {
    summary: 'Accuracy that the defence of common rounds costs honest sites, and that a poisoning owner costs',
    command: script('common-rounds/main.ts'),
  },
  'embedded-store': {
    summary: 'What syncs cost the API server of the embedded cluster',
    command: script('embedded-store/main.ts'),
  },
  flower: {
    summary: "Accuracy of Flower's quickstarts, compared with Flower",
    command: ['/usr/bin/env', 'python3', join(import.meta.dirname, 'flower/main.py')],
  },
  gas: {
    summary: "Gas of the contracts' transactions",
    command: forgeTest('Gas'),
  },
  generation: {
    summary: 'Speed of completions, compared with llama.cpp',
    command: script('generation/main.ts'),
  },
  heart: {
    summary: 'Four real hospitals that train one model, compared with their pooled rows',
    command: script('heart/main.ts'),
  },
  idle: {
    summary: 'CPU time, writes and memory of a fleet at rest',
    command: script('idle/main.ts'),
  },
  joint: {
    summary: 'Three owners who train together, compared with one machine and Flower',
    command: script('joint/main.ts'),
  },
  large: {
    summary: 'Serving large language models with limited memory and disk',
    command: script('large/main.ts'),
  },
  learning: {
    summary: 'How well fleets learn, also with faults and attackers',
    command: script('learning/main.ts'),
  },
  lora: {
    summary: 'Memory and time of LoRA steps, compared with peft',
    command: script('lora/main.ts'),
  },
  market: {
    summary: 'Prices and penalties, simulated on the contracts',
    command: forgeTest('Simulation'),
  },
  messages: {
    summary: 'CPU time of a model that validators send to each other, by stage, compared with a plain TLS echo',
    command: script('messages/main.ts'),
  },
  models: {
    summary: 'Pretrained models, compared with PyTorch and scikit-learn',
    command: script('models/main.ts'),
  },
  operator: {
    summary: 'Speed, memory and CPU of the operator on a real API server',
    command: script('operator/main.ts'),
  },
  pipeline: {
    summary: 'A model in three stages, compared with one validator that has all of it',
    command: script('pipeline/main.ts'),
  },
  privacy: {
    summary: 'Accuracy and membership inference with differential privacy',
    command: script('privacy/main.ts'),
  },
  'privacy-code': {
    summary: 'Own code with differential privacy, compared with Opacus and plain FedAvg',
    command: script('privacy/own-code.ts'),
  },
  'privacy-lora': {
    summary: 'LoRA with differential privacy, compared with peft and Opacus',
    command: script('privacy/lora.ts'),
  },
  quality: {
    summary: 'Accuracy of murmur train on public tables',
    command: script('quality/main.ts'),
  },
  quantization: {
    summary: 'Perplexity of a language model in float32, int8 and int4',
    command: script('quantization/main.ts'),
  },
  replication: {
    summary: 'Repair of lost chunks on a kind cluster',
    command: script('replication/main.ts'),
  },
  rows: {
    summary: 'Time and memory of murmur train on large tables',
    command: script('rows/main.ts'),
  },
  scaling: {
    summary: 'How much sooner a fleet certifies a fine-tuned language model than one validator',
    command: script('scaling/main.ts'),
  },
  'secure-sum': {
    summary: "Time and result of masked rounds, compared with plain ones and with Flower's SecAgg+",
    command: script('secure-sum/main.ts'),
  },
  serving: {
    summary: 'Throughput and latency of predictions while a validator trains',
    command: script('serving/main.ts'),
  },
  simulate: {
    summary: 'Time of murmur simulate, compared with flwr run',
    command: script('simulate/main.ts'),
  },
  skewed: {
    summary: 'Your own code on rows that are divided by label, compared with Flower',
    command: script('skewed/main.ts'),
  },
  start: {
    summary: 'Time of the first make up, and memory of a signer',
    command: script('start/main.ts'),
  },
  step: {
    summary: 'Speed and memory of training steps, compared with NumPy and TensorFlow',
    command: script('step/main.ts'),
  },
  store: {
    summary: 'Speed of the chunk store, compared with plain files',
    command: script('store/main.ts'),
  },
  strategies: {
    summary: 'Whether owners and buyers can profit from gaming the market',
    command: script('strategies/main.ts'),
  },
  swarm: {
    summary: 'How fast peers distribute a file, compared with libtorrent',
    command: script('swarm/main.ts'),
  },
  threads: {
    summary: 'Memory of one validator with many small Models',
    command: script('threads/main.ts', IMAGE_FLAGS),
    // The validator runs in the benchmark's own process, which therefore needs the settings of the image.
    env: IMAGE_ENV,
  },
  trust: {
    summary: 'Whether failures on a kind cluster cause double votes or lost chunks',
    command: script('trust/main.ts'),
  },
  votes: {
    summary: 'How long a simulated network takes to certify a version',
    command: script('votes/main.ts'),
  },
  workers: {
    summary: 'Training with honest and cheating workers, in one process',
    command: script('workers/main.ts'),
  },
  'workers-processes': {
    summary: 'How much time workers save, with real processes',
    command: script('workers/processes/main.ts'),
  },
};
