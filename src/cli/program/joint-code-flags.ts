/** The flags of the `network` commands that take a script or a Flower app. */
import type { Command } from 'commander';
import { readCount } from '../flags.ts';
import type { Io } from '../io.ts';
import { readSetting, withBest, withExchange, withPlaces, withPrivacy } from './code-flags.ts';

/** Flags of these commands that suit both code and data. */
const OF_OWNERS = [
  '--owner',
  '--partners',
  '--address',
  '--expose',
  '--node-port',
  '--ca-file',
  '--no-proxy',
  '--out',
  '--model',
  '--no-common-rounds',
  '--secure-sum',
  '--skip-absent-owners',
  '--min-rows',
];

/** Adds the flags that each owner sets for itself. Call it last, since it begins a group in the help. */
export const withOwnCode = (command: Command): Command =>
  withPlaces(command.optionsGroup('Your own code:'))
    .option(
      '--config <name=value>',
      "a setting for your code, or of a Flower app's run config; repeatable",
      readSetting,
    )
    .option('--loss <metric>', 'which metric of your code is its loss, if that is not clear from the names')
    .option('--ignore-strategy', 'average the weights of a Flower app whose strategy aggregates in its own way')
    .option('--python <program>', 'Python that starts the code on this machine (default: the active one)');

/** Adds those, and the flags that go into the agreement. */
export function withAgreedCode(command: Command): Command {
  command
    .option('--no-common-rounds', 'with data: each owner merges and chooses alone')
    .option('--min-rows <count>', 'rows that each owner needs (default: 30, or more with privacy)', readCount);
  return withExchange(withPrivacy(withBest(withOwnCode(command))))
    .option('--rounds <count>', 'rounds that all owners train (default: as many as the code asks for)', readCount)
    .option('--local-steps <count>', 'steps of the optimizer in one round of a script', readCount);
}

/** Those of them that set fields of the Model for code. A manifest has its own. */
export const AGREED_OF_CODE = ['rounds', 'localSteps', 'best', 'privacy', 'bits', 'asynchronous'];

/** @throws CommandError for a flag of code with data, or one of data with code */
export async function checkFlagsFitPath(command: Command, path: string, io: Io): Promise<void> {
  const { checkFlagsFit, findCode } = await import('../train/code/source.ts');
  const given = command.options.filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli');
  const flags = given.flatMap(({ long }) => (long === undefined || OF_OWNERS.includes(long) ? [] : long));
  checkFlagsFit(await findCode(path, io.folder), flags);
}
