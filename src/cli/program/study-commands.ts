/** `murmur network invite`, `accept`, `train` and `experiment`: a study of owners with a file or code each. */
import { type Command, Option } from 'commander';
import { readDuration, readNames, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { givenTimeoutOf } from './code-flags.ts';
import { AGREED_OF_CODE, checkFlagsFitPath, withAgreedCode, withOwnCode } from './joint-code-flags.ts';
import { withMapping } from './mapping-flags.ts';
import { withGroupAndTime, withReading } from './reading-flags.ts';
import { readPair, withSingleSeat } from './seat-flags.ts';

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
  'minRows',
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
  withMapping(
    command
      .option('--label <column>', 'label column of your file (default: that of the Model)')
      .option('--dialect <field=value...>', 'how your file is written, such as decimal=comma'),
  );

const withStatistics = (command: Command): Command =>
  command
    .option(
      '--statistics',
      'give the other owners statistics of your columns to compare and scale them (default, except with a secure sum)',
    )
    .option('--no-statistics', 'give them none');

export const withSecureSum = (command: Command): Command =>
  command
    .option(
      '--secure-sum',
      'owners learn only the sum of all changes; needs three, and all in each round (experimental)',
    )
    .option('--skip-absent-owners', 'with --secure-sum and privacy, go on while an owner is away; needs four');

export function addStudy(network: Command, io: Io): void {
  addInvitation(network, io);
  addTraining(network, io);
}

function addInvitation(network: Command, io: Io): void {
  const invite = network
    .command('invite')
    .description(
      'Invite other owners to train a Model for your file. Creates a validator, and a cluster if there is none.',
    )
    .argument('<file>', OWN)
    .option('--partners <names>', 'the other owners, up to 15, with commas between them (default: any one)', readNames)
    .option('--name <name>', 'name of the Model, its network and its fleet (default: after the label or the code)')
    .addOption(
      new Option('--model <file>', 'manifest with the Model (default: one for your table or code)').conflicts([
        ...SUGGESTING,
        ...AGREED_OF_CODE,
      ]),
    )
    .option('--out <file>', 'file for the invitation (default: <name>-invitation.json)');
  withGroupAndTime(withReading(withStatistics(withSingleSeat(invite)), 'fill; drop if labels are missing'))
    .addOption(
      new Option('--task <task>', 'what is learned (default: guessed)').choices(['classification', 'regression']),
    )
    .option('--keep <columns>', 'columns to use although they look like identifiers or give the label away', readNames);
  withExamples(withAgreedCode(withSecureSum(withMapping(inCluster(invite)))), [
    [
      'murmur network invite a.csv --label sepsis --owner a --partners b,c --expose LoadBalancer',
      'a Model for your table',
    ],
    [
      'murmur network invite a.csv --label sepsis --owner a --partners b,c --secure-sum',
      'nobody sees the change of one owner',
    ],
    ['murmur network invite a.csv --model sepsis.yaml --owner a', 'your own Model; you only dial out'],
    ['murmur network invite train.py --rounds 20 --owner a', 'each owner trains with its own code'],
  ]).action(async (file, flags) => {
    await checkFlagsFitPath(invite, file, io);
    return (await import('../commands/network/invite.ts')).networkInvite({ ...flags, file }, io);
  });

  const accept = network
    .command('accept')
    .description(
      'Compare your file with an invitation, and answer it. If it is for any one owner, review and sign the agreement. Creates a validator, and a cluster if there is none.',
    )
    .argument('<invitation>', 'file of `invite`')
    .argument('<file>', OWN)
    .option('--add-classes <names>', 'classes that only your file has, separated by commas', readNames)
    .option('--out <file>', 'file for the answer (default: <name>-<owner>-answer.json, or <name>-agreement.json)');
  withExamples(withOwnCode(withOwnFile(inCluster(withStatistics(withSingleSeat(accept))))), [
    ['murmur network accept sepsis-invitation.json b.csv --owner b', 'check your file, and answer'],
    ['murmur network accept sepsis-invitation.json b.csv --owner b --map sex:M=male', 'you spell a category otherwise'],
  ]).action(async (invitation, file, flags) => {
    await checkFlagsFitPath(accept, file, io);
    return (await import('../commands/network/invite.ts')).networkAccept(invitation, { ...flags, file }, io);
  });
}

function addTraining(network: Command, io: Io): void {
  const train = network
    .command('train')
    .description(
      'Review and sign an agreement if you have not, wait for the other owners, and train its Model on your file.',
    )
    .usage('[options] <received...> <file>')
    .argument('<received>', 'the agreement, which gets your signature; or all answers to your invitation')
    .argument('<file...>', `last: ${OWN}`)
    .option('--name <name>', 'the Model that gets your file, if the agreement has several');
  withOwnCode(withOwnFile(inCluster(train))).option(
    '--runtime <name>',
    'runtime of the fleet (default: the only one with allowCode)',
  );
  withExamples(train, [
    ['murmur network train sepsis-*-answer.json a.csv', 'you have invited: make the agreement, and train'],
    ['murmur network train sepsis-agreement.json b.csv', 'train until the model no longer improves'],
    ['murmur network train sepsis-agreement.json march.csv', 'go on with a new export'],
  ]).action(async (first: string, rest: readonly string[], flags) => {
    const file = rest.at(-1) ?? '';
    await checkFlagsFitPath(train, file, io);
    const all = { ...flags, file, givenTimeout: givenTimeoutOf(train) };
    return (await import('../commands/network/train.ts')).networkTrain([first, ...rest.slice(0, -1)], all, io);
  });

  const experiment = network
    .command('experiment')
    .description(
      'Propose other settings, or review and sign those of another owner. Then train with the file or code that your validator has.',
    )
    .option(
      '--set <field=value>',
      'a field of the Model, such as learning.localSteps=20; null removes it; can be repeated',
      readPair(/^([a-zA-Z][a-zA-Z0-9.]*)=(.*)$/s, 'learning.optimizer.learningRate=0.01'),
    )
    .option('--fresh', 'start from fresh weights, as a further Model (default: go on from the best weights)')
    .option('--name <name>', 'name of that further Model (default: the earlier one with a number)')
    .option('--from <name>', 'the Model whose settings are changed (default: that of the last experiment)')
    .option('--network <name>', 'name of the Network (default: the only one in the namespace)');
  withExamples(inCluster(experiment), [
    ['murmur network experiment --set learning.optimizer.learningRate=0.01 --fresh', 'one owner proposes'],
    ['murmur network experiment', 'each of the others takes part'],
  ]).action(async (flags) => {
    const all = { ...flags, givenTimeout: givenTimeoutOf(experiment) };
    return (await import('../commands/network/experiment.ts')).networkExperiment(all, io);
  });
}
