/** The commands that run in pods, and the embedded cluster that runs such pods. */
import { type Command, Option } from 'commander';
import { CODE_FILES, FILES, MOUNTS, PORTS } from '../../api/pod-layout.ts';
import { readAddress, readCount, readNames, readNetwork, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

export function addOperator(program: Command, io: Io): void {
  const operator = program
    .command('operator')
    .description('Run the operator, which reconciles fleets with their specs. Reads POD_NAME and POD_NAMESPACE.')
    .option('--namespace <name>', 'namespace the operator runs in (default: $POD_NAMESPACE)')
    .option('--watch-namespaces <names>', 'comma-separated namespaces to watch (default: all)', readNames)
    .option('--leader-elect', 'use a lease, so that only one of several operators is active', false)
    .option('--metrics-address <host:port>', 'address of /metrics; 0 to disable', readAddress, ':8080')
    .option('--health-address <host:port>', 'address of /healthz and /readyz; 0 to disable', readAddress, ':8081')
    .option('--ui-address <host:port>', 'address of the web page, such as :8082; 0 to disable', readAddress, '0')
    .option(
      '--image <image>',
      "image of validators that do not set spec.image (default: $MURMURATION_IMAGE, or the operator's own image in a pod)",
      io.env.MURMURATION_IMAGE,
    )
    .option(
      '--refuse-token-secrets',
      'send no Secret that a Model names to a hub, but only those that fleets grant',
      false,
    )
    .option(
      '--image-pull-secrets <names>',
      "comma-separated Secrets with registry credentials for validators, each in the validator's namespace",
      readNames,
    )
    .option('--network-policies', "apply the chart's NetworkPolicies to the validators of all namespaces", false)
    .option('--cluster-user-ids', 'let the cluster assign the user ids of validators, as OpenShift requires', false)
    .option('--kubeconfig <file>', 'kubeconfig to use outside a cluster (default: $KUBECONFIG, ~/.kube/config)')
    .option('--context <name>', 'context of the kubeconfig (default: its current one)');
  withExamples(operator, [
    ['murmur operator --leader-elect --image murmuration:0.7.0', 'as the chart runs it'],
    ['murmur operator --namespace default --image murmuration:0.7.0', 'on your machine, with the current context'],
  ]).action(async (flags) => (await import('../commands/operator.ts')).operator({ ...flags, ...program.opts() }, io));
}

export function addValidator(program: Command, io: Io): void {
  const validator = program
    .command('validator')
    .description('Run one validator: trains, exchanges models, stores chunks, votes and serves predictions.')
    .requiredOption('--name <name>', 'name of the ValidatorNode')
    .requiredOption('--network <namespace/network>', 'network to join', readNetwork)
    .requiredOption('--authority <peer id>', 'peer id of the key that signs the charter')
    .addOption(
      new Option('--role <role>', 'a server only serves certified versions, and needs no signer').choices([
        'validator',
        'server',
      ]),
    )
    .option('--identity <file>', 'libp2p identity key', FILES.identityKey)
    .option('--charter <file>', 'mounted file with the newest charter', FILES.charter)
    .option('--state-dir <folder>', 'persistent folder', MOUNTS.validatorState)
    .option('--signer <socket>', 'Unix socket of the signer', FILES.signerSocket)
    .option('--listen <multiaddr>', 'address for peers', `/ip4/0.0.0.0/tcp/${PORTS.p2p}`)
    .option(
      '--lines-port <port>',
      'port for direct channels between members (default: the port of --listen plus 1)',
      readCount,
    )
    .option(
      '--http <host:port>',
      'address of health checks, metrics, status and predictions',
      readAddress,
      `0.0.0.0:${PORTS.http}`,
    )
    .option(
      '--blocks <host:port>',
      'address that serves blocks of models, unencrypted',
      readAddress,
      `127.0.0.1:${PORTS.blocks}`,
    )
    .option('--mounts <folder>', 'folder in which training data is mounted', MOUNTS.data)
    .option('--vllm <folder>', 'folder that is shared with a vLLM sidecar, which then generates text')
    .option('--own-data <file>', "this validator's own data, for models with partition: own")
    .option('--own-reading <json>', 'label and dialect of that file, as in spec.data of a ValidatorNode')
    .option('--own-mapping <json>', 'mapping of that file, as in spec.data of a ValidatorNode');
  withExamples(validator, [
    ['murmur validator --name flock-0 --network default/default --authority 12D3Koo...', 'as the operator runs it'],
    [
      'murmur validator ... --state-dir /tmp/flock-0 --http 127.0.0.1:8090 --blocks 127.0.0.1:8091',
      'a second validator on one machine',
    ],
  ]).action(async (flags) => (await import('../commands/validator.ts')).validator({ ...flags, ...program.opts() }, io));
}

export function addSigner(program: Command, io: Io): void {
  const signer = program
    .command('signer')
    .description(
      'Run the signer, the only process that can read the stake key. It never signs two different votes for the same age.',
    )
    .option('--key <file>', 'stake key', FILES.stakeKey)
    .option('--socket <file>', 'Unix socket to listen on', FILES.signerSocket)
    .option('--state-dir <folder>', 'folder of the slashing protection records', MOUNTS.state);
  withExamples(signer, [
    ['murmur signer', 'as the operator runs it'],
    ['murmur signer --key ./stake.key --socket ./signer.sock --state-dir ./protection', 'on your machine'],
  ]).action(async (flags) => (await import('../commands/signer.ts')).signer({ ...flags, ...program.opts() }, io));
  const stateDir = ['--state-dir <folder>', 'folder of the slashing protection records', MOUNTS.state] as const;
  const exported = signer
    .command('export')
    .description('Print for which ages the stake keys of a signer have voted, as JSON. The signer can keep running.')
    .option(...stateDir);
  withExamples(exported, [
    ['kubectl exec flock-0 -c signer -- murmur signer export > votes.json', 'save the history of a validator'],
  ]).action(async (flags) => (await import('../commands/signer-history.ts')).exportVotes(flags, io));
  const imported = signer
    .command('import')
    .description(
      'Add a history from standard input. A running signer stops: then delete its pod, so that it starts again.',
    )
    .option(...stateDir);
  withExamples(imported, [
    ['kubectl exec -i flock-0 -c signer -- murmur signer import < votes.json', 'before a key votes in another place'],
  ]).action(async (flags) => (await import('../commands/signer-history.ts')).importVotes(flags, io));
}

export function addCode(program: Command, io: Io): void {
  const code = program.command('code').description('Prepare and start the code of a Model in its training pod.');
  withExamples(code, [
    [`murmur code prepare --into ${CODE_FILES.folder} --upload`, 'as the init container runs it'],
    ['murmur code relay -- python train.py', 'as the embedded cluster runs the code'],
  ]);
  const prepare = code
    .command('prepare')
    .description('Write the Python package into a folder. Reads MURMURATION_URL and MURMURATION_TOKEN_FILE.')
    .requiredOption('--into <folder>', 'folder that gets python/, and code/ with --upload')
    .option('--upload', 'also unpack the upload of the Model, as soon as the validator has it');
  withExamples(prepare, [
    [`murmur code prepare --into ${CODE_FILES.folder} --upload`, 'for a Model with code.upload'],
    [`murmur code prepare --into ${CODE_FILES.folder}`, 'for code that is in its image'],
  ]).action(async (flags) => (await import('../commands/code/prepare.ts')).prepare(flags, io));
  const relay = code
    .command('relay')
    .description(
      'Run a program of this machine, and relay its connections to MURMURATION_URL. Ends with its exit code.',
    )
    .argument('<command...>', 'the program and its arguments, after --');
  withExamples(relay, [
    ['murmur code relay -- python -m murmuration run .', 'a Flower app'],
    ['murmur code relay -- python -m murmuration run train.py', 'a script'],
  ]).action(async (command) => (await import('../commands/code/relay.ts')).relay(command, io));
}

export function addCheckGpu(program: Command, io: Io): void {
  const check = program
    .command('check-gpu')
    .description('Compare the GPU backends of this machine with its CPU. `murmur doctor --gpu` runs it in a Job.')
    .option('--model <folder>', 'a decoder in safetensors (default: a small Llama with random weights)')
    .option('--vllm <folder>', 'check the vLLM sidecar that shares this folder instead');
  withExamples(withOutput(check), [
    ['murmur check-gpu', 'without a cluster'],
    ['murmur check-gpu --model ./SmolLM2-135M', 'with your own model'],
  ]).action(async (flags) => (await import('../commands/check-gpu.ts')).checkGpu(flags, io));
}

export function addCluster(program: Command, io: Io): void {
  const cluster = program
    .command('cluster')
    .description('Run an embedded cluster: an API server on loopback, with pods as processes. `murmur up` starts it.')
    .option('--name <name>', 'name of the cluster', 'murmuration')
    .option('--stop', 'stop the cluster that runs in the background, and keep its data');
  withExamples(cluster, [
    ['murmur cluster', 'run the cluster of `murmur up` until Ctrl-C'],
    ['murmur cluster --name second', 'a second cluster'],
  ]).action(async (flags) => (await import('../commands/cluster.ts')).cluster({ ...flags, ...program.opts() }, io));
}
