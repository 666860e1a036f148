/**
 * Which command runs which test. `make test` runs the quick tests. Every other test file belongs to the first part here that
 * has a pattern for it. CI runs the part `cluster`, and `make test-full PART=name` runs any part.
 */

export interface Part {
  /** One line for `make test-full PART=list`. */
  readonly about: string;
  /** Glob patterns of its test files, relative to test/ and without the ending `.test.ts`. */
  readonly tests: readonly string[];
  /**
   * Folders and files of the product that it tests. A change in one of them makes `make test-changed` run the part.
   * Test code, and the pages and manifests that its tests name, need no entry.
   */
  readonly sources: readonly string[];
  /** Also runs the tests of the contracts, with this profile of contracts/foundry.toml. */
  readonly forgeProfile?: 'default' | 'full';
}

/** Glob patterns of the quick tests, in the same form. Files that end in `.medium.test.ts` or `.long.test.ts` are never quick. */
export const QUICK: readonly string[] = ['unit/**/*', 'scenario/*'];

/** The part that CI runs after the quick tests. */
export const CI_PART = 'cluster';

export const PARTS: Readonly<Record<string, Part>> = {
  [CI_PART]: {
    about: 'what CI runs: the real API server, Helm on kind, the upgrade, and the shortest real run of each feature',
    tests: [
      // Installation and upgrade.
      'apiserver/{api,embedded,kube}/*',
      'apiserver/cli/!(kubeconfig|train-role)',
      'e2e/helm',
      'package/install',
      'scenario/upgrade.long',
      'browser/*',
      // The invariants of CONTRIBUTING.md that no quick test checks.
      'apiserver/operator/{keys,fleet,spec-errors}',
      'scenario/life.long',
      'unit/validator/evidence/framing.long',
      'unit/operator/jobs/room.long',
      // Unit tests that take too long for `make test`, but only seconds.
      'unit/**/*.medium',
      // The shortest real run of each feature.
      'unit/validator/{lora,pipeline,privacy}.long',
      'unit/python/package.long',
      'unit/validator/audit/audits.long',
      'unit/validator/backup/restore.long',
      'unit/validator/common-rounds/{joint-life,privacy}.long',
      'unit/validator/*/openai.long',
      'unit/validator/receipts/forger.long',
      'unit/validator/settlement/owners.long',
      'unit/validator/users/user-requests.long',
      'unit/ml/downloads/buckets.long',
      'unit/ml/serving/vllm.long',
      'scenario/rollback.long',
      'vulkan/same-results',
    ],
    sources: [],
    forgeProfile: 'default',
  },
  code: {
    about: 'training with your own code: the Python package, Flower apps, and training pods on kind',
    tests: ['unit/**/code/*', 'scenario/code/*', 'scenario/own-code*', 'e2e/code'],
    sources: [
      'python',
      'samples/code',
      'src/cli/commands/train-code.ts',
      'src/cli/commands/simulate.ts',
      'src/cli/curves',
      'src/cli/simulate',
      'src/cli/train/code',
      'src/client/code',
      'src/ml/learning/code',
      'src/ml/serving/code',
      'src/validator/code',
      'src/validator/learn/model-task.ts',
      'src/validator/learn/loops/common-rounds',
      'src/operator/code',
    ],
  },
  rounds: {
    about: 'common rounds: each kind of model, privacy, and the life of a Model in fleets and joint networks',
    tests: ['unit/validator/**/common-rounds/**/*', 'scenario/common-rounds/*'],
    sources: ['src/validator/learn', 'src/validator/history', 'src/validator/privacy', 'src/validator/versions'],
  },
  data: {
    about: 'file formats and their limits, buckets, uploads, new exports, and that no value of one person leaves',
    tests: [
      'unit/ml/{data,downloads}/**/*',
      'unit/client/upload/*',
      'unit/validator/uploads/*',
      'unit/validator/{new-export,own-data,own-export}.long',
      'scenario/{bad-input,bucket,later-data,long-life,tables/*}.long',
      'scenario/markers/*',
    ],
    sources: [
      ...['src/cli/support', 'src/validator/http', 'src/validator/report'],
      'src/ml/data',
      'src/ml/downloads',
      'src/client/upload',
      'src/client/train',
      'src/validator/uploads',
      'src/operator/config-maps',
      'data',
    ],
  },
  versions: {
    about: 'the history, the gate, rollbacks, and the life of a Model through bad exports, slow disks and servers',
    tests: [
      'scenario/{gated-life,second-file}.long',
      'unit/validator/{going-back,resume-pretrained,history-replicas,joint/gate}.long',
    ],
    sources: ['src/validator/history', 'src/validator/learn/run', 'src/validator/serving', 'src/cli/versions'],
  },
  losses: {
    about: 'lost volumes, and the advice that leads back to a served version',
    tests: [
      'scenario/{finished,last-copy,lost-volumes,advice-after-loss}.long',
      'unit/validator/finished-handover.long',
    ],
    sources: [
      'src/validator/replicas',
      'src/validator/versions',
      'src/operator/model',
      'src/operator/node/kept',
      'src/operator/kept-models',
      'src/operator/privacy',
    ],
  },
  sleep: {
    about: 'suspended Models and fleets, and fleets that sleep and wake',
    tests: ['scenario/sleep*', 'unit/operator/fleet/{rest-races,temporary-validator}.long'],
    sources: [
      'src/operator/fleet',
      'src/operator/objects/rest.ts',
      'src/operator/node/drain.ts',
      'src/ml/serving/demand.ts',
      'src/client/cluster/wake.ts',
      'src/client/cluster/stopped.ts',
      'src/client/predict/restart.ts',
    ],
  },
  queues: {
    about: 'groups of pods with the real Kueue, which is compiled once',
    tests: ['apiserver/kueue/*'],
    sources: [
      'src/operator/queue',
      'src/operator/node/queue-place.ts',
      'src/operator/fleet/upgrade/rollout.ts',
      'src/operator/code/plan.ts',
      'tools/kueue.sh',
    ],
  },
  workers: {
    about: 'lent computers: rounds, replays, verdicts, and hiring',
    tests: [
      'unit/{worker,validator/workers,operator/workers,network/overlay/workers,ml/learning/rounds}/**/*',
      'unit/market/chain/workers.long',
      'unit/cli/chain/enlisting.long',
      'scenario/{lending,make-workers,hiring,hiring-faults,hiring-end,convicted-worker}.long',
    ],
    sources: [
      'src/worker',
      'src/validator/workers',
      'src/operator/workers',
      'src/network/overlay/workers',
      'src/ml/learning/rounds',
      'src/ml/learning/runner',
      'src/cli/commands/worker',
      'tools/workers',
      'tools/workers.sh',
    ],
  },
  audits: {
    about: 'exact arithmetic, audits, receipts and evidence',
    tests: [
      'unit/{network/audit,ml/learning/audit,client/evidence,validator/evidence,validator/receipts}/*',
      'unit/ml/learning/runtime/exact*',
      'unit/ml/learning/lora/audits.long',
      'unit/ml/{inference/pretrained-exact,serving/pretrained-receipts}.long',
    ],
    sources: [
      'src/network/audit',
      'src/ml/learning/audit',
      'src/ml/learning/runtime',
      'src/ml/simd',
      'src/client/evidence',
      'src/validator/audit',
      'src/validator/evidence',
      'src/validator/receipts',
      'src/operator/audit',
    ],
  },
  releases: {
    about: 'the upgrade from the last release, mixed fleets, and the recorded volumes of earlier ones',
    tests: ['unit/releases/*', 'scenario/{upgrade-*,old-clusters}.long', 'unit/validator/settlement/upgrade.long'],
    sources: [
      'python',
      'src/validator/code',
      'src/api',
      'src/lib/codec',
      'src/lib/disk',
      'src/network/membership',
      'src/network/overlay',
      'src/network/protocol',
    ],
  },
  chain: {
    about: 'the contracts with longer fuzzing, their client, and the commands that use them',
    tests: ['unit/market/**/*', 'unit/cli/{chain,keys,results}/*', 'unit/operator/{chain,jobs}/*'],
    sources: [
      'contracts',
      'src/market/chain',
      'src/cli/chain',
      'src/cli/keys',
      'src/client/results',
      'src/operator/chain',
      'src/operator/jobs',
    ],
    forgeProfile: 'full',
  },
  market: {
    about: 'deposits, paid jobs and settlement, with real validators',
    tests: [
      'unit/validator/settlement/*',
      'unit/validator/deposits.long',
      'scenario/{market,moving}.long',
      'models/jobs/*',
    ],
    sources: [
      'src/market/settlement',
      'src/validator/jobs',
      'src/validator/settlement',
      'tools/market',
      'tools/market.sh',
    ],
  },
  joint: {
    about: 'networks of several owners, and users who contribute rows',
    tests: [
      'unit/validator/{joint,users}/*',
      'unit/cli/user/*',
      'scenario/{joint,study,study-sum,two-owners,owners-refuse,one-vm}.long',
      'scenario/firewalls/*',
    ],
    sources: [
      'src/network/joint',
      'src/network/overlay/joint',
      'src/ml/user-protocol',
      'src/client/user',
      'src/cli/commands/network',
      'src/cli/network',
      'src/validator/joint',
      'src/validator/users',
      'src/operator/joint',
      'tools/joint.sh',
      'tools/owners.sh',
    ],
  },
  pretrained: {
    about: 'transformers with tiny weights: families, LoRA, pipelines, and serving',
    tests: [
      'unit/ml/{graph,pretrained,pipeline,inference,serving}/**/*',
      'unit/ml/learning/{lora,privacy}/*',
      'unit/validator/{pretrained,estimate,http,serving,learn/data/embeddings}/*',
      'unit/validator/{adapters,split-learning}.long',
      'unit/cli/{train,pull}/*',
      'scenario/{private-lora,second-file}.long',
    ],
    sources: [
      'src/ml/graph',
      'src/ml/pretrained',
      'src/ml/pipeline',
      'src/ml/inference',
      'src/ml/serving',
      'src/ml/learning/privacy',
      'src/cli/train',
      'src/client/pull',
      'src/validator/pretrained',
      'src/validator/pipeline',
      'src/validator/serving',
      'src/validator/http',
    ],
  },
  learning: {
    about: 'training, certifying and storing small models, and short runs of the benchmarks',
    tests: ['unit/{ml/learning,network,validator,bench}/**/*'],
    sources: [
      'src/ml/learning',
      'src/network/chunks',
      'src/network/overlay',
      'src/network/protocol',
      'src/network/trust',
      'src/lib/base',
      'src/lib/threads',
      'src/validator',
    ],
  },
  models: {
    about: 'real models from huggingface.co: the tutorials, the outputs of transformers, and clients of OpenAI',
    tests: ['models/*'],
    sources: ['src/ml/pretrained', 'src/ml/inference', 'src/ml/serving/openai', 'samples'],
  },
  rehearsal: {
    about: 'a release, published to a registry on loopback and installed from it on kind',
    tests: ['image/rehearsal/*'],
    sources: ['tools/release.sh', 'tools/rehearsal.sh', 'manifests/operator', 'python/pyproject.toml', 'Dockerfile'],
  },
  gpu: {
    about: 'the image murmuration-gpu without a device: its libraries, its licences, and training on the CPU',
    tests: ['image/gpu', 'e2e/gpu'],
    sources: ['Dockerfile', 'tools/image', 'tools/check-gpu-image.mjs', 'src/operator/node/backend-state.ts'],
  },
  backends: {
    about: 'WebGPU on a software device, and the images with native TensorFlow and with a worker',
    tests: ['vulkan/*', 'image/*'],
    sources: ['src/ml/graph', 'src/cli/gpu-check', 'Dockerfile', 'tools/image'],
  },
  operator: {
    about: 'the controllers on a real API server, with crashes and an unreliable network',
    tests: ['apiserver/operator/*', 'fault/**/*', 'unit/{operator,lib}/**/*'],
    sources: ['src/operator', 'src/lib/kube', 'src/lib/metrics', 'crds'],
  },
  commands: {
    about:
      'the packed package, the site of the manual, the embedded cluster with kubectl and Prometheus, and the workflows',
    tests: [
      'package/*',
      'apiserver/cli/{kubeconfig,train-role}',
      'scenario/{kubectl,recovery,permissions,alerts}.long',
      'unit/{cli,client,embedded,workflows}/**/*',
    ],
    sources: [
      'src/cli',
      'src/client',
      'src/embedded',
      'src/ui',
      'site',
      'tools/docs.sh',
      'bin',
      'tools/image/bundle.ts',
      'package-lock.json',
      '.github',
    ],
  },
  operations: {
    about: 'on kind: lost pods and volumes, scaling, rollouts, and the commands of the manual',
    tests: ['e2e/operations'],
    sources: ['charts', 'src/operator/fleet', 'src/operator/node', 'src/cli/up', 'tools/cluster.sh', 'tools/airgap'],
  },
  workloads: {
    about: 'on kind: data split by class, an attacker, streams through a rollout, a pipeline, and the trial chain',
    tests: ['e2e/workloads'],
    sources: ['src/ml/learning/exchange', 'src/ml/serving/routing', 'src/ml/pipeline', 'src/cli/trial-chain'],
  },
};
