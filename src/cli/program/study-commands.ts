/** `murmur network invite`, `accept` and `train`: the short way for two owners with a file each. */
import { type Command, Option } from 'commander';
import { readDuration, readNames, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { givenTimeoutOf } from './code-flags.ts';
import { checkFlagsFitPath, withAgreedCode, withOwnCode } from './joint-code-flags.ts';
import { withGroupAndTime, withReading } from './reading-flags.ts';
import { withSingleSeat } from './seat-flags.ts';

const TIMEOUT_MS = 600_000;
/** Flags that only shape the suggested Model. */
const SUGGESTING = [
  'task',
  'classes',
  'format',
  'text',
  'ignore',
  'keep',
  'categories',
  'missing',
  'missingValues',
  'columnEncoding',
  'group',
  'time',
];

const OWN = 'your rows, or your script or Flower app; they stay in your cluster';

const inCluster = (command: Command): Command =>
  withOutput(withCluster(command))
    .option('-y, --yes', 'do not ask before signing, or before using a cluster that murmur has not created')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait without progress')
        .argParser(readDuration)
        .default(TIMEOUT_MS, '10m'),
    );

const withOwnFile = (command: Command): Command =>
  command
    .argument('<file>', OWN)
    .option('--label <column>', 'label column of your file (default: that of the Model)')
    .option('--dialect <field=value...>', 'how your file is written, such as decimal=comma');

export function addStudy(network: Command, io: Io): void {
  const invite = network
    .command('invite')
    .description(
      'Invite a second owner to train a Model for your file. Creates a validator, and a cluster if there is none.',
    )
    .argument('<file>', OWN)
    .option('--name <name>', 'name of the Model, its network and its fleet (default: after the label or the code)')
    .addOption(
      new Option('--model <file>', 'manifest with the Model (default: one for your table or code)').conflicts([
        ...SUGGESTING,
        'rounds',
        'localSteps',
      ]),
    )
    .option('--out <file>', 'file for the invitation (default: <name>-invitation.json)');
  withGroupAndTime(withReading(withSingleSeat(invite), 'fill; drop if labels are missing'))
    .addOption(
      new Option('--task <task>', 'what is learned (default: guessed)').choices(['classification', 'regression']),
    )
    .option('--keep <columns>', 'columns to use although they look like identifiers or give the label away', readNames);
  withExamples(withAgreedCode(inCluster(invite)), [
    ['murmur network invite a.csv --label sepsis --owner a --expose LoadBalancer', 'a Model for your table'],
    ['murmur network invite a.csv --model sepsis.yaml --owner a', 'your own Model; you only dial out'],
    ['murmur network invite train.py --rounds 20 --owner a', 'each owner trains with its own code'],
  ]).action(async (file, flags) => {
    await checkFlagsFitPath(invite, file, io);
    return (await import('../commands/network/invite.ts')).networkInvite({ ...flags, file }, io);
  });

  const accept = network
    .command('accept')
    .description(
      'Make an agreement from an invitation, show it, and sign it. Creates a validator, and a cluster if there is none.',
    )
    .argument('<invitation>', 'file of `invite`')
    .option('--add-classes <names>', 'classes that only your file has, separated by commas', readNames)
    .option('--out <file>', 'file for the agreement (default: <name>-agreement.json)');
  withExamples(withOwnCode(inCluster(withOwnFile(withSingleSeat(accept)))), [
    ['murmur network accept sepsis-invitation.json b.csv --owner b', 'check your file, review and sign'],
    ['murmur network accept sepsis-invitation.json b.csv --owner b --label result', 'your label has another name'],
  ]).action(async (invitation, file, flags) => {
    await checkFlagsFitPath(accept, file, io);
    return (await import('../commands/network/invite.ts')).networkAccept(invitation, { ...flags, file }, io);
  });

  const train = network
    .command('train')
    .description(
      'Review and sign an agreement if you have not, wait for the other owner, and train its Model on your file.',
    )
    .argument('<agreement>', 'file of `accept`; your signature is added to it');
  withOwnCode(inCluster(withOwnFile(train))).option(
    '--runtime <name>',
    'runtime of the fleet (default: the only one with allowCode)',
  );
  withExamples(train, [
    ['murmur network train sepsis-agreement.json a.csv', 'train until the model no longer improves'],
    ['murmur network train sepsis-agreement.json march.csv', 'go on with a new export'],
  ]).action(async (agreement, file, flags) => {
    await checkFlagsFitPath(train, file, io);
    const all = { ...flags, file, givenTimeout: givenTimeoutOf(train) };
    return (await import('../commands/network/train.ts')).networkTrain(agreement, all, io);
  });
}
