/** `murmur user`: the commands that contribute user rows to a model. */
import { type Command, Option } from 'commander';
import { readCount, readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

const second = 1000;

export function addUser(program: Command, io: Io): void {
  const user = program.command('user').description('Contribute your own data to a model without running a validator.');
  withExamples(user, [
    ['murmur user join digits --data mine.csv', 'send your rows, encrypted, and models trained on them'],
    ['murmur user leave digits', 'have your rows deleted now'],
  ]);
  const join = user
    .command('join')
    .description('Train on your rows, and send the rows (encrypted), the trained models or both to validators.')
    .argument('<model>', 'name of the Model; its spec has to have data.users')
    .requiredOption(
      '--data <file>',
      "your rows, with the columns of the model's data: CSV, NumPy arrays, PNG, JPEG or WebP images",
    )
    .addOption(
      new Option(
        '--share <what>',
        'what to send. data: your rows; model: trained models only, no row leaves this machine',
      )
        .choices(['data', 'model', 'both'])
        .default('both'),
    )
    .addOption(new Option('--to <count>', 'number of validators to send to').argParser(readCount).default(3))
    .addOption(
      new Option('--rounds <count>', 'number of rounds (default: 1 with --share data, else 10)').argParser(readCount),
    )
    .option('--watch', 'continue until Ctrl-C', false)
    .option('--label <column>', 'label column (default: as in the Model)')
    .option('--name <name>', 'your name in the cluster', 'user')
    .option('--identity <file>', 'your key, created if missing (default: ~/.config/murmuration/user.key)')
    .addOption(
      new Option('--for <duration>', 'length of your membership; your rows are deleted when it ends')
        .argParser(readDuration)
        .default(86_400 * second, '24 h'),
    )
    .option('--authority <peer id>', 'expected signer of the charter (default: the authority recorded in the cluster)');
  withExamples(withOutput(withCluster(join)), [
    ['murmur user join digits --data mine.csv', 'send rows and models to three validators, ten rounds'],
    ['murmur user join digits --data mine.csv --share model --watch', 'send models only, until Ctrl-C'],
    ['murmur user join digits --data mine.csv --share data --to 1 --for 1h', 'send rows to one validator, for an hour'],
  ]).action(async (model, flags) =>
    (await import('../commands/user.ts')).userJoin({ ...flags, ...program.opts(), model }, io),
  );
  const invite = user
    .command('invite')
    .description('Write an invitation file for a user who has no access to the cluster.')
    .argument('<model>', 'name of the Model; its spec has to have data.users')
    .requiredOption('--out <file>', 'file to create (mode 0600, never overwritten); - for standard output')
    .option('--name <name>', 'name of the user in the cluster', 'guest')
    .addOption(
      new Option('--for <duration>', "length of the membership; the user's rows are deleted when it ends")
        .argParser(readDuration)
        .default(86_400 * second, '24 h'),
    )
    .addOption(
      new Option(
        '--address <validator=multiaddr...>',
        'addresses of validators as seen by the user (default: their pod addresses)',
      ).default([], 'their pod addresses'),
    )
    .option('--authority <peer id>', 'expected signer of the charter (default: the authority recorded in the cluster)');
  withExamples(withOutput(withCluster(invite)), [
    ['murmur user invite digits --out jane.json --name jane', 'for a program that can reach the pod network'],
    [
      'murmur user invite digits --out jane.json --address flock-0=/dns4/v0.example.org/tcp/30401',
      'for a program outside, through a port that you opened',
    ],
  ]).action(async (model, flags) =>
    (await import('../commands/user-invite.ts')).userInvite({ ...flags, ...program.opts(), model }, io),
  );
  const leave = user
    .command('leave')
    .description('Have validators delete your rows, and leave the network.')
    .argument('<model>', 'name of the Model')
    .option('--identity <file>', 'your key (default: ~/.config/murmuration/user.key)')
    .option('--authority <peer id>', 'expected signer of the charter (default: the authority recorded in the cluster)');
  withExamples(withOutput(withCluster(leave)), [
    ['murmur user leave digits', 'with the default key'],
    ['murmur user leave digits --identity other.key', 'with another key'],
  ]).action(async (model, flags) =>
    (await import('../commands/user.ts')).userLeave({ ...flags, ...program.opts(), model }, io),
  );
}
