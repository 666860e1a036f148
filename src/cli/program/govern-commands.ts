/** `murmur govern`: owners of deposits change the rules of a deployment. */
import { Argument, type Command, Option } from 'commander';
import { withExamples } from '../flags.ts';
import type { Io } from '../io.ts';
import { readAddress, readPercent, withBondFlags, withChainFlags, withWalletFlags } from './chain-flags.ts';

const ID_HELP = 'the beginning of its id, as `list` shows it';

export function addGovern(program: Command, io: Io): void {
  const govern = program.command('govern').description('Vote with deposits on fees, penalties and other rules.');
  withExamples(govern, [
    ['murmur govern propose --fee 2 --wallet owner.json', 'propose a fee of 2 %'],
    ['murmur govern list', 'the rules, and all proposals'],
  ]);
  addPropose(govern, io);

  const list = govern.command('list').description('Show the rules in force, and the proposals.');
  withExamples(withChainFlags(list), [
    ['murmur govern list', 'of the chain that the Network names'],
    ['murmur govern list --chain market.json', 'needs no cluster'],
  ]).action(async (flags) => (await import('../commands/govern/list.ts')).governList(flags, io));

  const vote = govern
    .command('vote')
    .description('Vote on a proposal, with all deposits of the wallet.')
    .argument('<proposal>', ID_HELP)
    .addArgument(new Argument('<vote>', 'it cannot be changed').choices(['for', 'against', 'abstain']));
  withExamples(withChainFlags(withWalletFlags(vote)), [
    ['murmur govern vote 3f1c9a27 for --wallet owner.json', 'review and vote'],
    ['murmur govern vote 3f1c9a27 against --wallet owner.json', 'the opposite'],
  ]).action(async (id, support, flags) =>
    (await import('../commands/govern/vote.ts')).governVote(id, support, flags, io),
  );

  const execute = govern
    .command('execute')
    .description('Start the delay of a proposal that has passed. After the delay, put it in force.')
    .argument('<proposal>', ID_HELP);
  withExamples(withChainFlags(withWalletFlags(execute)), [
    ['murmur govern execute 3f1c9a27 --wallet owner.json', 'says when it is due'],
    ['murmur govern execute 3f1c9a27 --wallet other.json', 'any account can do it'],
  ]).action(async (id, flags) => (await import('../commands/govern/vote.ts')).governExecute(id, flags, io));
}

function addPropose(govern: Command, io: Io): void {
  const propose = govern
    .command('propose')
    .description('Propose to change rules, or to spend fees. The wallet must own a deposit.')
    .option('--fee <percent>', 'fee on the pay of new jobs, up to 10', readPercent(0, 10))
    .option('--first-penalty <percent>', 'lost at once for a double vote, 0.1 to 5', readPercent(0.1, 5))
    .addOption(new Option('--multiplier <number>', 'of the later penalty for a double vote').choices(['3', '4', '5']))
    .option('--verdict-penalty <percent>', 'lost for false training or a forged answer, 0.1 to 1', readPercent(0.1, 1));
  withBondFlags(propose, ['as it is', 'as it is'])
    .addOption(
      new Option('--order <order>', 'which jobs come first').choices(['HighestPrice', 'Oldest', 'LargestBudget']),
    )
    .option('--release <version>', 'the release to recommend, with --digest; `none` to recommend none')
    .option('--digest <digest>', 'digest of its image, such as sha256:3f1c…')
    .option('--spend <tokens>', 'fees to send to the account in --to')
    .option('--to <address>', 'who gets them', readAddress)
    .option('--description <text>', 'the reason. To repeat an earlier proposal, give another');
  withExamples(withChainFlags(withWalletFlags(propose)), [
    ['murmur govern propose --fee 2 --order Oldest --wallet owner.json', 'two changes in one proposal'],
    ['murmur govern propose --spend 50 --to 0x… --wallet owner.json', 'spend fees'],
  ]).action(async (flags) => (await import('../commands/govern/propose.ts')).governPropose(flags, io));
}
