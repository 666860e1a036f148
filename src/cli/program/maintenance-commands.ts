/** The commands for maintenance and troubleshooting. */
import { type Command, Option } from 'commander';
import { readCount, readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

const minute = 60_000;

export function addDoctor(program: Command, io: Io): void {
  const doctor = program
    .command('doctor')
    .description(
      'Check what fleets need from the cluster, and say how to fix it. Exit code 1: something must be fixed.',
    )
    .option(
      '--gpu [fleet]',
      'instead, run a Job that compares each GPU backend with the CPU (default: as the first fleet with GPUs)',
    )
    .option('--image <image>', "image of that Job (default: the fleet's, else murmuration-gpu beside the operator's)")
    .option('--rollback <release>', 'instead, list the objects that are in the way of going back to this release')
    .option('--rpc <url>', 'endpoint for checking the contracts (default: MURMURATION_RPC, else that of the Network)');
  withExamples(withOutput(withCluster(doctor)), [
    ['murmur doctor -n vision', 'whether fleets can run in a namespace'],
    ['murmur doctor --gpu', 'whether a GPU computes correctly, and how fast'],
    ['murmur doctor --rollback 0.5.0', 'what to change before you go back'],
    ['murmur doctor -o json', 'as JSON (docs/reference/cli.md describes the fields)'],
  ]).action(async (flags) => (await import('../commands/doctor.ts')).doctor(flags, io));
}

export function addLogs(program: Command, io: Io): void {
  const logs = program
    .command('logs')
    .description('Show the logs of validators and training pods together, by time (UTC).')
    .argument('[names...]', 'validators, fleets or Models (default: all in the namespace)')
    .option('-f, --follow', 'stream new lines until Ctrl-C')
    .option('-p, --previous', 'the logs from before the last restart of the containers')
    .addOption(new Option('--since <duration>', 'only the last 90s, 15m or 1h30m').argParser(readDuration))
    .addOption(
      new Option('--tail <lines>', 'last lines of each validator (default: 100; all with --since)').argParser(
        readCount,
      ),
    )
    .addOption(
      new Option('-c, --container <name>', 'container to read')
        .choices(['validator', 'signer', 'vllm', 'code', 'serving'])
        .default('validator'),
    )
    .option('--raw', 'the original JSON lines, without names');
  withExamples(withCluster(logs), [
    ['murmur logs -f', 'all validators, with new lines as they come'],
    ['murmur logs flock-0 flock-2 --since 15m', 'two validators, the last 15 minutes'],
    ['murmur logs my-app -f', 'what the code of the Model my-app prints'],
    ['murmur logs my-app -c serving', 'what it prints in its serving pods'],
  ]).action(async (names, flags) => (await import('../commands/logs.ts')).logs({ ...flags, names }, io));
}

export function addPeers(program: Command, io: Io): void {
  const peers = program
    .command('peers')
    .description('Show the peers of a validator, their reputation, and how many models it has exchanged.')
    .argument('<validator>', 'name of the ValidatorNode');
  withExamples(withOutput(withCluster(peers)), [
    ['murmur peers flock-0', 'as a table'],
    ['murmur peers flock-0 -o json', 'as JSON (docs/reference/cli.md describes the fields)'],
  ]).action(async (validator, flags) => (await import('../commands/peers.ts')).peers({ ...flags, validator }, io));
}

export function addDrain(program: Command, io: Io): void {
  const drain = program
    .command('drain')
    .description('Copy all chunks of validators to others before maintenance, and wait until that is done.')
    .argument('<name>', 'a validator, or a Kubernetes node for all validators on it')
    .option('--undo', 'let the validators take chunks again')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait').argParser(readDuration).default(15 * minute, '15 min'),
    );
  withExamples(withCluster(drain), [
    ['murmur drain flock-2', 'before its volume or node is changed'],
    ['murmur drain worker-1', 'before `kubectl drain worker-1`'],
    ['murmur drain flock-2 --undo', 'after the maintenance'],
  ]).action(async (name, flags) => (await import('../commands/drain.ts')).drain({ ...flags, name }, io));
}

export function addSupportBundle(program: Command, io: Io): void {
  const bundle = program
    .command('support-bundle')
    .description('Write statuses, events, logs and versions into one archive, without secrets, and list what is in it.')
    .option('--out <file>', 'file to create (default: murmuration-support-<time>.tgz)')
    .addOption(new Option('--tail <lines>', 'last lines of each log').argParser(readCount).default(5000));
  withExamples(withCluster(bundle), [
    ['murmur support-bundle -n vision', 'for a report about fleets in a namespace'],
    ['murmur support-bundle --out report.tgz --tail 500', 'with a name of your choice and shorter logs'],
  ]).action(async (flags) => (await import('../commands/support-bundle.ts')).supportBundle(flags, io));
}
