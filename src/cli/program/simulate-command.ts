import { type Command, Option } from 'commander';
import { readCount, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { withCurves, withRun } from './code-flags.ts';

export function addSimulate(program: Command, io: Io): void {
  const simulate = program
    .command('simulate')
    .description('Try a script or a Flower app with several sites on this machine, without a cluster.')
    .argument('<code>', 'a Python script, or the folder of a Flower app')
    .argument('[arguments...]', 'after --: the arguments of a Python script')
    .addOption(new Option('--sites <count>', 'validators of one owner').argParser(readCount).default(2))
    .addOption(
      new Option('--owners <count>', 'instead, the owners of a study, with one site each')
        .argParser(readCount)
        .conflicts('sites'),
    )
    .option('--secure-sum', 'the owners learn only the sum of their changes')
    .option('--out <folder>', 'folder for the weights, files and logs (default: NAME-simulated)')
    .option('--python <program>', 'Python that runs the code (default: the active one)');
  withExamples(withRun(withOutput(withCurves(simulate))), [
    ['murmur simulate train.py --sites 3', 'three sites, which count from 0'],
    ['murmur simulate train.py --owners 3 --node-config 1:rows=south.csv', 'a study whose sites differ'],
    ['murmur simulate ./my-flower-app --curves tensorboard', 'a Flower app, with its curves'],
  ]).action(async (file, words, flags) => {
    const { checkArgumentsFit, checkFlagsOfKind, findCode } = await import('../train/code/source.ts');
    const code = await findCode(file, io.folder);
    if (code === undefined) {
      const { usageError } = await import('../../client/errors.ts');
      throw usageError(
        `${file} is neither a Python script nor a Flower app.`,
        'Name a .py file, or a folder whose pyproject.toml has [tool.flwr]. For data, use murmur train.',
      );
    }
    const given = simulate.options.filter((option) => simulate.getOptionValueSource(option.attributeName()) === 'cli');
    checkFlagsOfKind(
      code,
      given.flatMap(({ long }) => long ?? []),
    );
    checkArgumentsFit(code, words);
    return (await import('../commands/simulate.ts')).simulate(code, { ...flags, scriptArguments: words }, io);
  });
}
