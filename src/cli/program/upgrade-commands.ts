/** The commands that watch and control upgrades of fleets. */
import { type Command, Option } from 'commander';
import { readCount, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

export function addUpgrade(program: Command, io: Io): void {
  const upgrade = program.command('upgrade').description('Watch, pause, resume and undo upgrades of fleets.');
  withExamples(upgrade, [
    ['murmur upgrade status', 'the progress of upgrades, and what they wait for'],
    ['murmur upgrade undo flock', 'return to what the validators ran before'],
  ]);
  const command = (name: string, does: string): Command =>
    upgrade.command(name).description(does).argument('[fleet]', 'name of the ValidatorFleet (default: the only one)');

  withExamples(withOutput(withCluster(command('status', 'Show the progress of upgrades, and what they wait for.'))), [
    ['murmur upgrade status', 'all fleets of the namespace'],
    ['murmur upgrade status flock -o json', 'one fleet with its revisions, as JSON'],
  ]).action(async (fleet, flags) => (await import('../commands/upgrade.ts')).upgradeStatus({ ...flags, fleet }, io));

  withExamples(withCluster(command('pause', 'Update no more validators until `murmur upgrade resume`.')), [
    ['murmur upgrade pause flock', 'validators stay as they are'],
    ['murmur upgrade pause -n vision', 'the only fleet of another namespace'],
  ]).action(async (fleet, flags) => (await import('../commands/upgrade.ts')).upgradePause({ ...flags, fleet }, io));

  withExamples(withCluster(command('resume', 'Resume an upgrade that is paused, waiting or rolled back.')), [
    ['murmur upgrade resume flock', 'update the other validators now'],
    ['murmur upgrade resume -n vision', 'the only fleet of another namespace'],
  ]).action(async (fleet, flags) => (await import('../commands/upgrade.ts')).upgradeResume({ ...flags, fleet }, io));

  const undo = command('undo', 'Change the spec of a fleet back to an earlier revision.').addOption(
    new Option('--to-revision <number>', 'which one (default: what the validators ran before)').argParser(readCount),
  );
  withExamples(withCluster(undo), [
    ['murmur upgrade undo flock', 'what the validators ran before'],
    ['murmur upgrade undo flock --to-revision 3', 'a revision that `murmur upgrade status flock` lists'],
  ]).action(async (fleet, flags) => (await import('../commands/upgrade.ts')).upgradeUndo({ ...flags, fleet }, io));
}
