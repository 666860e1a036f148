import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { gauge, processMetrics } from '../../lib/metrics/index.ts';
import { CertificationTime } from './certification-time.ts';

/**
 * The metrics of a validator's core. Features add theirs to `registry`.
 * Names: `murmuration_<noun>[_<unit>][_total]`. Those with `local` are about what this validator
 * has itself: the operator has metrics of the whole network under the names without it.
 */
export type ValidatorMetrics = ReturnType<typeof createValidatorMetrics>;

/** Creates the metrics of one validator in a separate registry. @param release that this process runs, such as `0.1.0` */
export function createValidatorMetrics(release?: string) {
  const registry = new Registry();
  processMetrics(registry, release);
  const registers = [registry];
  const model = ['model'] as const;
  const signatures = new Counter({
    name: 'murmuration_signatures_total',
    help: 'Signatures of votes that the signer was asked for, by outcome: signed, SignerUnavailable, or why it refused (DoubleVote, NotReady, ...).',
    labelNames: ['outcome'] as const,
    registers,
  });
  signatures.inc({ outcome: 'signed' }, 0);
  const certificationSeconds = new Histogram({
    name: 'murmuration_certification_seconds',
    help: 'Time from the first proposal that this validator made or judged for a height until a version of that height was certified.',
    labelNames: model,
    // From a small model on an idle network to the slot of the last proposer of a large one.
    buckets: [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600],
    registers,
  });
  return {
    registry,
    signatures,
    certification: new CertificationTime(certificationSeconds),
    backend: gauge(registry, {
      name: 'murmuration_backend_info',
      help: 'Always 1. The label backend is the one that trains the model here: tensorflow-gpu, tensorflow, wasm, cpu, onnxruntime, webgpu or webgpu-software.',
      labels: ['model', 'backend'],
    }),
    predictionSeconds: new Histogram({
      name: 'murmuration_prediction_seconds',
      help: 'Time to answer a request for predictions, by status code: 200, 4xx if the request was wrong, 5xx if the validator failed or the model was not loaded.',
      labelNames: ['model', 'code'] as const,
      buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
      registers,
    }),
    completionSeconds: new Histogram({
      name: 'murmuration_completion_seconds',
      help: 'Time to answer a request for a completion, until its last token, by status code. 499 means that the client left before the answer began.',
      labelNames: ['model', 'code'] as const,
      buckets: [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300],
      registers,
    }),
    firstTokenSeconds: new Histogram({
      name: 'murmuration_first_token_seconds',
      help: 'Time until the first token of a completion is computed, including the wait for its turn and for loading the model.',
      labelNames: model,
      buckets: [0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60],
      registers,
    }),
    tokens: new Counter({
      name: 'murmuration_tokens_total',
      help: 'Tokens that pretrained models have read and generated for requests, by kind: input or output. A patch of an image counts as a token.',
      labelNames: ['model', 'kind'] as const,
      registers,
    }),
    requestsRunning: gauge(registry, {
      name: 'murmuration_requests_running',
      help: 'Completions that are being computed, over all models.',
    }),
    requestsWaiting: gauge(registry, {
      name: 'murmuration_requests_waiting',
      help: 'Completions that wait for a place in the batch, or for memory.',
    }),
    cacheUsage: gauge(registry, {
      name: 'murmuration_kv_cache_usage_ratio',
      help: 'Share of the memory for key-value caches that running completions need, 0..1. Cached prefixes and stages of pipelines do not count.',
    }),
    codeBatchRows: new Histogram({
      name: 'murmuration_code_batch_rows',
      help: 'Rows that a serving pod of own code has computed together, of one request or several.',
      labelNames: ['model'] as const,
      buckets: [1, 2, 4, 8, 16, 32, 64],
      registers,
    }),
    batchInputs: new Histogram({
      name: 'murmuration_encoder_batch_inputs',
      help: 'Texts or images that a pretrained encoder has computed together, of one request or several.',
      buckets: [1, 2, 4, 8, 16, 32, 64, 128],
      registers,
    }),
    peers: gauge(registry, {
      name: 'murmuration_peers',
      formerly: 'murmuration_peers_count',
      help: 'Connected members of the network.',
    }),
    charterSeq: gauge(registry, {
      name: 'murmuration_local_charter_seq',
      formerly: 'murmuration_charter_seq',
      help: 'Sequence number of the active charter.',
    }),
    updates: gauge(registry, {
      name: 'murmuration_local_updates',
      formerly: 'murmuration_model_updates_count',
      help: 'Age of the model: the number of updates (mini-batches) that it has seen.',
      labels: model,
    }),
    loss: gauge(registry, {
      name: 'murmuration_local_loss',
      formerly: 'murmuration_model_loss_ratio',
      help: 'Mean loss on the test rows: the cross-entropy in nats, or for regression the squared error of the standardised labels.',
      labels: model,
    }),
    accuracy: gauge(registry, {
      name: 'murmuration_local_accuracy_ratio',
      formerly: 'murmuration_model_accuracy_ratio',
      help: 'Share of the test rows that are classified right, 0..1. Absent for regression.',
      labels: model,
    }),
    testMetric: gauge(registry, {
      name: 'murmuration_local_test_metric',
      help: 'Metrics of the weights in training on the test rows, by metric: accuracy, balancedAccuracy, f1, auc, rmse, mae, r2 or loss.',
      labels: ['model', 'metric'],
    }),
    divergence: gauge(registry, {
      name: 'murmuration_local_divergence_ratio',
      formerly: 'murmuration_model_divergence_ratio',
      help: 'Distance of received models to the local model, relative to its norm (moving mean).',
      labels: model,
    }),
    certifiedUpdates: gauge(registry, {
      name: 'murmuration_local_version_updates',
      formerly: 'murmuration_version_updates_count',
      help: 'Age of the newest certified version that this validator knows.',
      labels: model,
    }),
    exchanges: new Counter({
      name: 'murmuration_exchanges_total',
      help: 'Models sent to or received from a neighbour, by direction and outcome.',
      labelNames: ['model', 'direction', 'outcome'] as const,
      registers,
    }),
    exchangeBytes: new Counter({
      name: 'murmuration_exchange_bytes_total',
      help: 'Bytes of models that were sent to or received from neighbours, by direction; after compression.',
      labelNames: ['model', 'direction'] as const,
      registers,
    }),
    checkpoints: new Counter({
      name: 'murmuration_checkpoints_total',
      help: 'Checkpoints of a model: saved, failed (could not be written), or unusable (found damaged at a start).',
      labelNames: ['model', 'outcome'] as const,
      registers,
    }),
    updateSeconds: new Histogram({
      name: 'murmuration_update_seconds',
      help: 'Time of one local update (localSteps mini-batches), with merging and packing models.',
      labelNames: model,
      // From a tiny model on wasm (about 5 ms) to a network that takes seconds a step.
      buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      registers,
    }),
    learnerCpuSeconds: new Counter({
      name: 'murmuration_learner_cpu_seconds_total',
      help: 'CPU time of the training thread, by operation: update is training, merge is checking and merging received models.',
      labelNames: ['model', 'operation'] as const,
      registers,
    }),
    chunks: gauge(registry, {
      name: 'murmuration_chunks',
      formerly: 'murmuration_chunks_count',
      help: 'Chunks of kept versions, by state: assigned to this validator by the charter, or held.',
      labels: ['state'],
    }),
    storedBytes: new Gauge({ name: 'murmuration_chunks_bytes', help: 'Bytes in the chunk store.', registers }),
    volumeBytes: new Gauge({
      name: 'murmuration_volume_bytes',
      help: 'Space that files take on the volume, by content. The content promised is held free for pretrained models.',
      labelNames: ['content'] as const,
      registers,
    }),
    historyBytes: new Gauge({
      name: 'murmuration_history_bytes',
      help: 'Space that chunks of earlier versions take on the volume. They are given up before it is full.',
      registers,
    }),
    givenUpVersions: new Counter({
      name: 'murmuration_versions_given_up_total',
      help: 'Earlier versions whose chunks this validator has deleted, or not fetched, to keep room on its volume.',
      labelNames: ['model'] as const,
      registers,
    }),
    scrubbedChunks: new Counter({
      name: 'murmuration_chunks_scrubbed_total',
      help: 'Files of the chunk store that were read and checked to find damage.',
      registers,
    }),
    corruptChunks: new Counter({
      name: 'murmuration_chunks_corrupt_total',
      help: 'Scrubbed files whose bytes did not match their name. They are deleted.',
      registers,
    }),
    scrubAgeSeconds: new Gauge({
      name: 'murmuration_chunks_scrub_age_seconds',
      help: 'Time since all files of the chunk store were scrubbed; absent before the first time.',
      registers,
    }),
    swarmBytes: new Counter({
      name: 'murmuration_swarm_bytes_total',
      help: 'Bytes of chunks exchanged with peers: sent and received; of the received ones also duplicate (already here) and wrong (failed the check).',
      labelNames: ['kind'] as const,
      registers,
    }),
    pretrainedDownloadBytes: new Counter({
      name: 'murmuration_pretrained_download_bytes_total',
      help: 'Bytes of pretrained models that this validator has received, by source: hub, claim or peers.',
      labelNames: ['source'] as const,
      registers,
    }),
    pretrainedBytes: new Gauge({
      name: 'murmuration_pretrained_bytes',
      help: 'Size of the verified files of a pretrained model on this validator. Models with the same files share them.',
      labelNames: model,
      registers,
    }),
    votes: new Counter({
      name: 'murmuration_votes_total',
      help: 'Proposed versions judged by this validator, by verdict.',
      labelNames: ['model', 'verdict'] as const,
      registers,
    }),
    reputation: new Gauge({
      name: 'murmuration_peer_reputation_ratio',
      help: 'Reputation of a peer as this validator sees it, by part (score, storage, learning, interactions), 0..1.',
      labelNames: ['peer', 'part'] as const,
      registers,
    }),
    problems: gauge(registry, {
      name: 'murmuration_problems',
      formerly: 'murmuration_problems_count',
      help: 'Problems that need attention, by reason.',
      labels: ['reason'],
    }),
  };
}
