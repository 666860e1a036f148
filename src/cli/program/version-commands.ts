/** The commands that list the versions of a Model, and choose the one that answers. */
import { type Command, Option } from 'commander';
import { readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

const minute = 60_000;

function withChange(command: Command): Command {
  command
    .option('--dry-run', 'only print the change of the Model, for Git')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait until every validator serves the version')
        .argParser(readDuration)
        .default(5 * minute, '5 min'),
    );
  return withOutput(withCluster(command));
}

export function addVersions(program: Command, io: Io): void {
  const versions = program
    .command('versions')
    .description('List the stored versions of a model, and say which one answers.')
    .argument('<model>', 'name of the Model')
    .addOption(
      new Option(
        '-o, --output <format>',
        'wide: with whole CIDs and times; json: machine-readable, with stable fields',
      ).choices(['json', 'wide']),
    );
  withExamples(withCluster(versions), [
    ['murmur versions customers', 'number, time, data, metrics and voters of each version'],
    ['murmur versions customers -o wide', 'with whole CIDs'],
  ]).action(async (model, flags) => (await import('../commands/versions.ts')).versions({ ...flags, model }, io));
}

export function addRollback(program: Command, io: Io): void {
  const rollback = program
    .command('rollback')
    .description('Serve an earlier version of a model. A second rollback changes nothing without --to.')
    .argument('<model>', 'name of the Model')
    .option('--to <version>', 'number or CID of a stored version (default: the one that answered before)')
    .option('--train', 'also go on training from that version');
  withExamples(withChange(rollback), [
    ['murmur rollback customers', 'the version that answered before the last change'],
    ['murmur rollback customers --to 700 --train', 'serve version 700, and train on from it'],
    ['murmur rollback customers --dry-run', 'the change to commit to Git'],
  ]).action(async (model, flags) => (await import('../commands/versions.ts')).rollback({ ...flags, model }, io));
}

export function addPromote(program: Command, io: Io): void {
  const promote = program
    .command('promote')
    .description('Serve the version of a model that the gate holds back, or end a rollback.')
    .argument('<model>', 'name of the Model')
    .argument('[version]', 'number or CID of the version that you expect; no other one is promoted');
  withExamples(withChange(promote), [
    ['murmur promote customers', 'the best version answers, whatever the gate says'],
    ['murmur promote customers 2400', 'only if that is version 2400'],
  ]).action(async (model, expected, flags) =>
    (await import('../commands/versions.ts')).promote({ ...flags, model, expected }, io),
  );
}
