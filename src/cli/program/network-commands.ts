/** `murmur network`: the commands for networks of several owners. */
import { type Command, Option } from 'commander';
import { usageError } from '../../client/errors.ts';
import { releaseVersion } from '../../client/folders.ts';
import { readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { RPC_HELP, withPolicyFlags } from './chain-flags.ts';
import { checkFlagsFitPath, withAgreedCode } from './joint-code-flags.ts';
import { readPair, withProxyFlags, withSeatFlags } from './seat-flags.ts';
import { addStudy, withSecureSum } from './study-commands.ts';

const TIMEOUT_MS = 120_000;

const withNetwork = (command: Command): Command =>
  command.option('--network <name>', 'name of the Network (default: the only one in the namespace)');
export const withTimeout = (command: Command): Command =>
  command.addOption(
    new Option('--timeout <duration>', 'how long to wait for the operator')
      .argParser(readDuration)
      .default(TIMEOUT_MS, '2m'),
  );
const withSigning = (command: Command): Command => withTimeout(command.option('-y, --yes', 'sign without asking'));
const inCluster = (command: Command): Command => withOutput(withCluster(command));

const collect = (value: string, earlier: readonly string[] = []): readonly string[] => [...earlier, value];

export function addNetwork(program: Command, io: Io): void {
  const network = program
    .command('network')
    .description('Train models together with other owners, each in its own cluster.');
  withExamples(network, [
    ['murmur network invite a.csv --owner a --partners b,c --address a.example.org:30401', 'the short way'],
    ['murmur network init ward --owner clinic-a --out a.json', 'each owner writes its card'],
    ['murmur network propose a.json b.json --model sepsis.yaml --out ward.json', 'one of them makes the agreement'],
    ['murmur network sign ward.json', 'each owner signs it'],
    ['murmur network join ward.json', 'each owner joins, with all signatures'],
  ]);
  addStudy(network.commandsGroup('A study:'), io);
  addFounding(network.commandsGroup('An agreement, step by step:'), io);
  addRunning(network.commandsGroup('A network that runs:'), io);
  addProofs(network.commandsGroup('Reports:'), io);
  network.commandsGroup('More:').helpCommand(true);
}

function addFounding(network: Command, io: Io): void {
  const init = network
    .command('init')
    .description('Create the Network or change its seats, and write your card for the other owners.')
    .argument('<network>', 'network of your validators, as in their spec.network')
    .requiredOption('--owner <name>', 'your name among the owners')
    .option('--out <file>', 'file for the card (default: <owner>.json)');
  withExamples(inCluster(withTimeout(withProxyFlags(withSeatFlags(init, 'vote and connect to others')))), [
    ['murmur network init ward --owner clinic-a --expose LoadBalancer', 'others can reach your seats'],
    ['murmur network init ward --owner clinic-b', 'your seats only dial out'],
  ]).action(async (name, flags) => (await import('../commands/network/init.ts')).networkInit(name, flags, io));

  const model = network
    .command('model')
    .description(
      'Print the Model of a script or a Flower app for `propose`. It has the tensors, and nothing of the code.',
    )
    .argument('<path>', 'your script or Flower app; it is started here, until it has its first weights')
    .option('--name <name>', 'name of the Model (default: after the code)');
  withExamples(withAgreedCode(withSecureSum(model)), [
    ['murmur network model train.py --rounds 20 > model.yaml', 'needs no cluster'],
  ]).action(async (path, flags) => {
    await checkFlagsFitPath(model, path, io);
    return (await import('../commands/network/model.ts')).networkModel(path, flags, io);
  });

  const propose = network
    .command('propose')
    .description('Make a first agreement from cards, or a successor of the agreement in force.')
    .argument(
      '[cards...]',
      'files of `init`: all owners of a first agreement, or new and changed owners of a successor',
    )
    .option('--network <name>', 'the Network whose agreement is changed (default without cards: the only one)')
    .option('--model <file>', 'manifest with Models to add or change; can be repeated', collect)
    .option(
      '--weight <owner=weight>',
      'weight of an owner, 1 to 100 (default: 1); can be repeated',
      readPair(/^([^=]+)=([1-9][0-9]?|100)$/, 'clinic-a=2, with a weight from 1 to 100'),
    )
    .option(
      '--factor <owner=factor>',
      'how much the weight of an owner counts in the majority, 0.25 to 1 (default: 1); can be repeated',
      readPair(/^([^=]+)=(1(?:\.00?)?|0\.(?:2[5-9]|[3-9][0-9]?))$/, 'clinic-a=0.5, with a factor from 0.25 to 1'),
    )
    .option('--remove-owner <name>', 'owner to remove; can be repeated', collect)
    .option('--remove-chain', 'stop using the deployment, for example to move to another')
    .option('--remove-model <name>', 'model to remove; can be repeated', collect)
    .option('--chain <file>', 'deployment for deposits and jobs, from `murmur chain deploy`')
    .option('--rpc <url>', `${RPC_HELP})`)
    .option(
      '--out <file>',
      'write it to a file, unsigned (default for a successor: sign it, and send it over the network)',
    );
  withExamples(inCluster(withSigning(withPolicyFlags(propose))), [
    ['murmur network propose a.json b.json --model sepsis.yaml --out ward.json', 'a first agreement; needs no cluster'],
    ['murmur network propose --model sepsis.yaml', 'change a model'],
    ['murmur network propose d.json --network ward --out ward.json', 'add an owner'],
    ['murmur network propose --chain market.json --min-price 5', 'use deposits, and accept jobs'],
  ]).action(async (cards, flags) => (await import('../commands/network/propose.ts')).networkPropose(cards, flags, io));

  const sign = network
    .command('sign')
    .description('Show an agreement, have the operator sign it, and add the signature to its file.')
    .argument('<files...>', 'the agreement, or copies of it with different signatures')
    .option('--digest <digest>', 'the agreement to sign, if the file has several that are pending')
    .option('--out <file>', 'file for the result (default: the first one)');
  withExamples(inCluster(withSigning(withNetwork(sign))), [
    ['murmur network sign ward.json', 'review and sign'],
    ['murmur network sign ward.json from-b.json', "also take over the signatures of another owner's copy"],
  ]).action(async (files, flags) => (await import('../commands/network/sign.ts')).networkSign(files, flags, io));

  const join = network
    .command('join')
    .description('Put an agreement with all signatures in force.')
    .argument('<files...>', 'the agreement, or copies of it with different signatures');
  withExamples(inCluster(withTimeout(withNetwork(join))), [
    ['murmur network join ward.json', 'one file has all signatures'],
    ['murmur network join from-a.json from-b.json', 'each owner has signed its own copy'],
  ]).action(async (files, flags) => (await import('../commands/network/sign.ts')).networkJoin(files, flags, io));
}

function addRunning(network: Command, io: Io): void {
  const approve = network
    .command('approve')
    .description('Show a successor that another owner has proposed, and have the operator sign it.')
    .argument('[digest]', 'the beginning of its digest (default: the only one that is pending)');
  withExamples(inCluster(withSigning(withNetwork(approve))), [
    ['murmur network approve', 'review and sign'],
    ['murmur network approve 3f1c9a27e04b --yes', 'sign this one without asking'],
  ]).action(async (digest, flags) => (await import('../commands/network/sign.ts')).networkApprove(digest, flags, io));

  const status = network
    .command('status')
    .description('Show the owners, their results, and pending agreements.')
    .argument('[network]', 'name of the Network (default: the only one in the namespace)')
    .addOption(new Option('--network <name>').hideHelp())
    .option('--out <file>', 'also write all agreements with their signatures to a file');
  withExamples(inCluster(status), [
    ['murmur network status', 'as a table'],
    ['murmur network status --out ward.json', 'for a new owner, or for `verify`'],
  ]).action(async (name, flags) =>
    (await import('../commands/network/status.ts')).networkStatus(name ?? flags.network, flags, io),
  );

  const block = network
    .command('block')
    .description('Cut the connections to an owner at once. It keeps its weight.')
    .argument('<owner>', 'name of the owner')
    .option('--undo', 'connect again');
  withExamples(inCluster(withNetwork(block)), [
    ['murmur network block clinic-c', 'stop exchanging models with it'],
    ['murmur network block clinic-c --undo', 'connect again'],
  ]).action(async (owner, flags) => (await import('../commands/network/status.ts')).networkBlock(owner, flags, io));

  const leave = network
    .command('leave')
    .description('Propose and sign a successor without you.')
    .argument('[network]', 'name of the Network (default: the only one in the namespace)')
    .addOption(new Option('--network <name>').hideHelp());
  withExamples(inCluster(withSigning(leave)), [
    ['murmur network leave', 'review and sign'],
    ['murmur network leave ward --yes', 'without asking'],
  ]).action(async (name, flags) =>
    (await import('../commands/network/propose.ts')).networkLeave(name ?? flags.network, flags, io),
  );
}

function addProofs(network: Command, io: Io): void {
  const report = network
    .command('report')
    .description('Write the report of a study as one HTML file and as JSON, for example for an ethics board.')
    .argument('[network]', 'name of the Network (default: the only one in the namespace)')
    .addOption(new Option('--network <name>').hideHelp())
    .option('--out <file>', 'the HTML file; the JSON is written beside it (default: <network>-report.html)')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait for the figures of a finished run')
        .argParser(readDuration)
        .default(TIMEOUT_MS, '2m'),
    );
  withExamples(inCluster(report), [
    ['murmur network report', 'agreement, results, and what has left this site'],
    ['murmur network report ward --out board.html', 'writes board.html and board.json'],
  ]).action(async (name, flags) =>
    (await import('../commands/network/report.ts')).networkReport(
      name ?? flags.network,
      { ...flags, release: releaseVersion() },
      io,
    ),
  );

  const verify = network
    .command('verify')
    .description(
      'Verify the signed parts of a report, or the certificate of a pulled version. Exit code 0: it is valid; 1: it is not.',
    )
    .argument('<file>', 'HTML or JSON file of `report`; or, before a pulled version, a file of agreements')
    .argument('[pulled]', 'folder of `murmur pull`, or its murmuration.json')
    .option('--out <file>', 'for a report: write the page that its verified data give');
  withExamples(withOutput(verify), [
    ['murmur network verify ward-report.html', 'what it proves, and what not; needs no cluster'],
    ['murmur network verify ward.json sepsis', 'which seats have signed a pulled version'],
    ['murmur network verify ward.json sepsis -o json', 'the same as JSON'],
  ]).action(async (file, pulled, flags) => {
    if (pulled === undefined)
      return (await import('../commands/network/verify-report.ts')).networkVerifyReport(
        file,
        { ...flags, release: releaseVersion() },
        io,
      );
    if (flags.out !== undefined) throw usageError('--out is only for a report.', 'Leave it out.');
    return (await import('../commands/network/verify.ts')).networkVerify(file, pulled, flags, io);
  });
}
