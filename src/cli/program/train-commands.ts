import { type Command, Option } from 'commander';
import { readCount, readDuration, readNames, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { givenTimeoutOf, withCode } from './code-flags.ts';
import { withLora } from './lora-flags.ts';
import { withMapping } from './mapping-flags.ts';
import { withGroupAndTime, withReading, withWords } from './reading-flags.ts';

const minute = 60_000;

export function addTrain(program: Command, io: Io): void {
  const train = program
    .command('train')
    .description('Train a model on a file, or with your own code. Creates an embedded cluster if there is none.')
    .argument(
      '<file>',
      'a table, labelled texts, conversations, or images with a folder for each class, of at most 4 GiB; or a Python script or Flower app',
    )
    .argument('[arguments...]', 'after --: the arguments of a Python script')
    .option('--name <name>', 'name of the Model; one that exists goes on with this file (default: after the file)')
    .option('--base <model>', 'model of Hugging Face to start from, for texts, images and conversations')
    .option('--dry-run', 'only print the Model and its size; needs no cluster')
    .option('--yes', 'send the file to a cluster that murmur has not created, without asking')
    .addOption(
      new Option('--task <task>', 'what is learned (default: guessed from the file)').choices([
        'classification',
        'regression',
        'generation',
      ]),
    );
  withWords(withReading(train, 'fill; drop if labels or texts are missing'))
    .option(
      '--keep <columns>',
      'columns to use although they look like identifiers, give the label away or name the group',
      readNames,
    )
    .option('--test-rows <count>', 'rows held out for the metrics (default: a fifth, at most 2000)', readCount);
  withGroupAndTime(train, ['testFile'])
    .addOption(new Option('--test-file <file>', 'hold out the rows of this table').conflicts('givenSets'))
    .option('--no-given-sets', 'hold out rows of the training files, although the folder has test files')
    .option(
      '--no-find-groups',
      'hold out random rows although patients repeat, for figures that hold only for known ones',
    )
    .option('--class-weights <weights>', 'how much rows count by their class: balanced, or such as fraud=10,unclear=2')
    .option('--workers', 'admit the computers of murmur worker invite, which see the training rows')
    .option('--no-gate', 'give a new Model no gate, so that a new version answers even if it is much worse')
    .option('--network <name>', 'network whose validators train, if there are several')
    .addOption(
      new Option('--embedded', 'train on this machine, and not in the current cluster').conflicts([
        'kubeconfig',
        'context',
      ]),
    )
    .addOption(
      new Option('--timeout <duration>', 'how long to wait without progress')
        .argParser(readDuration)
        .default(30 * minute, '30 min'),
    );
  program.hook('preSubcommand', ({ args }) => {
    if (args.some((word) => word.endsWith('.py')))
      train.showHelpAfterError('Fix: put the arguments of the script after --, or see murmur train --help');
  });
  withExamples(withCode(withLora(withOutput(withCluster(train)))), [
    ['murmur train customers.csv --label churn', 'learn to predict a column'],
    ['murmur train visits.csv --group patient', 'measure it on patients that it has not seen'],
    ['murmur train payments.csv --class-weights balanced', 'learn a rare class'],
    ['murmur train march.csv --name customers', 'go on with a new export'],
    ['murmur train chats.jsonl --epochs 3 --schedule cosine', 'fine-tune for a fixed length'],
    ['murmur train photos', 'images, with a folder for each class'],
    ['murmur train train.py --rounds 20', 'your own training code, sent with its folder'],
    ['murmur train train.py -- --lr 0.1', 'with arguments for the script'],
    ['murmur train ./my-flower-app', 'an unchanged Flower app'],
    ['murmur train chats.jsonl --dry-run > model.yaml', 'a Model for git'],
  ]).action(async (file, words, flags) => {
    const { checkArgumentsFit, checkFlagsFit, findCode } = await import('../train/code/source.ts');
    const code = await findCode(file, io.folder);
    const given = train.options.filter((option) => train.getOptionValueSource(option.attributeName()) === 'cli');
    checkFlagsFit(
      code,
      given.flatMap(({ long }) => long ?? []),
    );
    checkArgumentsFit(code, words);
    // Only the raw words show a `--` with nothing after it, which removes the arguments of an earlier run.
    const { rawArgs } = program as Command & { readonly rawArgs: readonly string[] };
    const scriptArguments = words.length > 0 || rawArgs.at(-1) === '--' ? words : undefined;
    const codeFlags = { ...flags, scriptArguments, givenTimeout: givenTimeoutOf(train) };
    if (code !== undefined) return (await import('../commands/train-code.ts')).trainCode(code, codeFlags, io);
    return (await import('../commands/train.ts')).train({ ...flags, file }, io);
  });
}

export function addOwnData(program: Command, io: Io): void {
  const ownData = program
    .command('own-data')
    .description('Send a file to one validator, as its own data for one Model. No other validator gets it.')
    .argument('<model>', 'name of a Model with data.partition: own')
    .argument('<file>', 'a file or folder; at most 4 GiB')
    .option('--validator <name>', 'the ValidatorNode that gets it (default: the only one of the network)')
    .option('--label <column>', 'label column, if it is not that of the Model (default: as for the last file)')
    .option('--dialect <field=value...>', 'how this table is written, where it differs (default: as for the last file)')
    .option('--yes', 'send the file to a cluster that murmur has not created, without asking');
  withExamples(withCluster(withMapping(ownData)), [
    ['murmur own-data visits west.csv --validator west', 'the first file, or a new export'],
    ['murmur own-data visits west.csv --label discharge', 'its label column has another name'],
    ['murmur own-data visits west.csv --map sex:M=male', 'it spells a category differently'],
  ]).action(async (model, file, flags) =>
    (await import('../commands/own-data.ts')).ownData({ ...flags, model, file }, io),
  );
}
