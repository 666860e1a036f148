/** The commands that create and remove a cluster with a fleet, and show its status. */
import { type Command, Option } from 'commander';
import { readCount, readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { clusterKinds } from '../up/cluster-kinds.ts';

const defaultManifest = 'manifests/validator.yaml';
const second = 1000;
const minute = 60 * second;

export function addUp(program: Command, io: Io): void {
  const up = withOwnCluster(program.command('up'))
    .description(
      'Create a cluster, install the operator, apply a manifest and wait until its models have converged or are ready.',
    )
    .option('--manifest <file>', 'Kubernetes objects to apply', defaultManifest)
    .option('--no-manifest', 'apply no objects, and only start or update the cluster and the operator')
    .option('--registry <host/path>', 'with --cluster current, in a checkout: build the image, and push it there')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait while no download or training makes progress')
        .argParser(readDuration)
        .default(15 * minute, '15 min'),
    );
  withOutput(withCluster(up));
  withExamples(up, [
    ['murmur up', 'a new cluster with the fleet in manifests/validator.yaml'],
    ['murmur up --cluster current --context prod', 'the same fleet in an existing cluster'],
  ]).action(async (flags) => (await import('../commands/up.ts')).up({ ...flags, ...program.opts() }, io));
}

export function addDown(program: Command, io: Io): void {
  const down = withOwnCluster(program.command('down'))
    .description(
      'Remove what `murmur up` created. It asks first if keys, privacy ledgers or your models would be lost.',
    )
    .option('--yes', 'do not ask')
    .option('--manifest <file>', 'the objects to delete with --cluster current', defaultManifest);
  withExamples(withCluster(down), [
    ['murmur down', 'delete the cluster, and stop the Docker daemon if `up` started it'],
    ['murmur down --cluster current', 'delete the objects in the manifest and the operator, keep the cluster'],
  ]).action(async (flags) => (await import('../commands/down.ts')).down({ ...flags, ...program.opts() }, io));
}

export function addSystemd(program: Command, io: Io): void {
  const systemd = program
    .command('systemd')
    .description('Write a systemd unit for the embedded cluster, and print the commands that enable it.')
    .option('--user <name>', 'the user that it runs as, who need not exist yet (default: you)')
    .option('--name <name>', 'name of the cluster', 'murmuration')
    .option('--out <file>', 'the unit file (default: murmuration.service, or murmuration-NAME.service)');
  withExamples(systemd, [
    ['murmur systemd', 'for your cluster, also if it is running already'],
    ['murmur systemd --user murmuration', 'for a user of its own, who takes over your cluster'],
  ]).action(async (flags) => (await import('../commands/systemd.ts')).systemd(flags, io));
}

/** Adds --cluster and --name. */
function withOwnCluster(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--cluster <kind>',
        'embedded: built into murmur, without isolation; kind: in Docker; current: the kubeconfig context ' +
          '(default: $CLUSTER, else an existing cluster, else kind if Docker and an image registry work, else embedded)',
      ).choices(clusterKinds),
    )
    .option('--name <name>', 'name of the cluster and of the Helm release', 'murmuration');
}

export function addStatus(program: Command, io: Io): void {
  const status = program.command('status').description('Show models, validators and problems.');
  withExamples(withOutput(withCluster(status)), [
    ['murmur status', 'as a table'],
    ['murmur status -o json', 'as JSON (docs/reference/cli.md describes the fields)'],
  ]).action(async (flags) => (await import('../commands/status.ts')).status(flags, io));
}

export function addTop(program: Command, io: Io): void {
  const top = program
    .command('top')
    .description('Show models, validators and problems, updated until Ctrl-C.')
    .addOption(new Option('--every <duration>', 'time between updates').argParser(readDuration).default(second, '1 s'));
  withExamples(withCluster(top), [
    ['murmur top', 'fleets in the current namespace'],
    ['murmur top -n vision --every 5s', 'fleets in another namespace, updated every 5 s'],
  ]).action(async (flags) => (await import('../commands/top.ts')).top(flags, io));
}

export function addUi(program: Command, io: Io): void {
  const ui = program
    .command('ui')
    .description('Serve a web page that shows fleets, models and events, updated until Ctrl-C.')
    .option('--port <number>', 'port on 127.0.0.1 (default: a free one)', readCount);
  withExamples(withCluster(ui), [
    ['murmur ui', 'prints the address of the page'],
    ['murmur ui -n vision --port 8400', 'fleets in another namespace, always at the same port'],
  ]).action(async (flags) => (await import('../commands/ui.ts')).ui(flags, io));
}
