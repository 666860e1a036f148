import { type Command, InvalidArgumentError, Option } from 'commander';
import { type CodeBest, isNameOfScore, type ModelCode } from '../../api/index.ts';
import { readCount, readDuration } from '../flags.ts';

/** Adds `NAME=VALUE` to the settings that earlier flags have given. */
export function readSetting(
  text: string,
  earlier: Readonly<Record<string, string>> | undefined,
): Record<string, string> {
  const at = text.indexOf('=');
  if (at < 1) throw new InvalidArgumentError('Write NAME=VALUE, such as learning-rate=0.1.');
  return { ...earlier, [text.slice(0, at)]: text.slice(at + 1) };
}

/** Adds `[VALIDATOR:]NAME=VALUE` to the settings that earlier flags have given. */
function readNodeSetting(text: string, earlier: ModelCode['nodeConfig'] = []): NonNullable<ModelCode['nodeConfig']> {
  const [, node, setting = text] = /^([a-z0-9][-a-z0-9.]*):(.*)$/s.exec(text) ?? [];
  return [...earlier, { ...(node !== undefined && { node }), config: readSetting(setting, undefined) }];
}

/** A name alone is enough if it tells which way is better. */
export function readBest(text: string): CodeBest {
  const [, mode, metric] = /^(min|max):(.+)$/.exec(text) ?? [];
  if (metric !== undefined) return { mode: mode === 'min' ? 'min' : 'max', metric };
  if (text === 'last') return { mode: 'last' };
  if (isNameOfScore(text)) return { mode: 'max', metric: text };
  if (/loss/i.test(text)) return { mode: 'min', metric: text };
  throw new InvalidArgumentError(`Write max:${text} if more is better, min:${text} if less is, or last.`);
}

export const withBest = (command: Command): Command =>
  command.option(
    '--best <rule>',
    'the version to pull: max:METRIC, min:METRIC or last (default: lowest loss)',
    readBest,
  );

export const withPrivacy = (command: Command): Command =>
  command.option(
    '--privacy <name=value>',
    'differential privacy for a PyTorch script: epsilon=3, and other fields of learning.privacy; repeatable',
    readSetting,
  );

/** Adds the flags that say where the code and its rows are. */
export const withPlaces = (command: Command): Command =>
  command
    .option('--node-config <[node:]name=value>', 'a setting of one validator, or of all; repeatable', readNodeSetting)
    .option('--root <folder>', 'the folder above a script that is sent (default: that with its packages)');

/** Adds the flags that say how code is run, with or without a cluster. */
export const withRun = (command: Command): Command =>
  withPrivacy(withPlaces(withBest(command.optionsGroup('Your own code:'))))
    .option('--rounds <count>', 'rounds to train (default: as many as the code asks for)', readCount)
    .option('--config <name=value>', "a setting for the code, or of a Flower app's run config; repeatable", readSetting)
    .option('--local-steps <count>', 'steps of the optimizer in one round of a script', readCount)
    .option('--processes <count>', 'run a script with torchrun, as so many ranks for each validator', readCount)
    .option('--loss <metric>', 'which metric of the code is its loss, if that is not clear from the names')
    .option('--ignore-strategy', 'average the weights of a Flower app whose strategy aggregates in its own way');

/** Adds `--curves`, which is repeatable. */
export const withCurves = (command: Command): Command =>
  command.option(
    '--curves <tracker>',
    'also write the learning curves for tensorboard or mlflow; repeatable',
    readTracker,
  );

function readTracker(text: string, earlier: readonly string[] = []): readonly string[] {
  const tracker = text.toLowerCase();
  if (!['tensorboard', 'mlflow'].includes(tracker)) throw new InvalidArgumentError('Write tensorboard or mlflow.');
  return [...new Set([...earlier, tracker])];
}

function readBits(text: string): number {
  if (!['4', '8', '32'].includes(text)) throw new InvalidArgumentError('Write 32, 8 or 4.');
  return Number(text);
}

/** Adds the flags for slow sites and slow links. */
export const withExchange = (command: Command): Command =>
  command
    .option('--asynchronous', 'a round does not wait for a slow site, whose last change stands in')
    .option('--bits <count>', 'bits for each weight that a round sends: 32 (exact, the default), 8 or 4', readBits);

/** Adds the flags of CodeFlags. */
export const withCode = (command: Command): Command =>
  withExchange(withRun(command))
    .addOption(
      new Option('--validators <count>', 'try the code with so many sites, in a cluster that murmur has created')
        .argParser(readCount)
        .conflicts('network'),
    )
    .option('--round-timeout <duration>', 'how long one round or evaluation may take (default: 30 min)', readDuration)
    .option('--runtime <name>', 'runtime of the fleet (default: the only one with allowCode)')
    .option(
      '--python <program>',
      'Python that checks the code, and runs it on an embedded cluster (default: the active one)',
    );

/** The value of `--timeout` if the user has set it. For code, its default follows from the Model. */
export const givenTimeoutOf = (command: Command): number | undefined =>
  command.getOptionValueSource('timeout') === 'cli' ? command.getOptionValue('timeout') : undefined;
