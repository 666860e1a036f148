/** The commands for the result of a job: pull it, check its origin, and pay for keeping it. */
import { type Command, Option } from 'commander';
import { releaseVersion } from '../../client/folders.ts';
import { readCount, withExamples } from '../flags.ts';
import type { Io } from '../io.ts';
import { readAddress, withChainFlags, withWalletFlags } from './chain-flags.ts';

export function addResults(job: Command, io: Io): void {
  const pull = job
    .command('pull')
    .description('Download the result of a job from a validator, and check it against the chain.')
    .argument('<id>', 'number of the job', readCount)
    .option('--out <folder>', 'folder to create (default: job-<id>)')
    .addOption(
      new Option(
        '--format <format>',
        'format of the model (default: tfjs; peft for LoRA, safetensors for a head)',
      ).choices(['tfjs', 'keras', 'onnx', 'peft', 'safetensors']),
    )
    .option(
      '--from <multiaddr>',
      'a validator to download from; can be repeated (default: the endpoints in the file of --chain)',
      (address, earlier: readonly string[] = []) => [...earlier, address],
    )
    .option('--identity <file>', 'the key that the job names (default: ~/.config/murmuration/user.key)');
  withExamples(withChainFlags(pull), [
    ['murmur job pull 1 --chain market.json', 'save the result in ./job-1'],
    ['murmur job pull 1 --chain market.json --format onnx', 'the same as ./job-1/model.onnx'],
  ]).action(async (id, flags) =>
    (await import('../commands/job/pull.ts')).jobPull(id, { ...flags, release: releaseVersion() }, io),
  );

  const keep = job
    .command('keep')
    .description(
      'Offer pay to validators that keep the result of your job. Later, see the offer and take back pay that is due.',
    )
    .argument('<id>', 'number of the job', readCount)
    .option('--pay <tokens>', 'for each holder, for all periods together')
    .option('--periods <count>', 'how long the result is kept', readCount)
    .option('--holders <count>', 'how many validators are paid', readCount, 1);
  withExamples(withWalletFlags(withChainFlags(keep)), [
    ['murmur job keep 1 --pay 5 --periods 30 --chain market.json --wallet buyer.json', 'one holder, 30 periods'],
    [
      'murmur job keep 1 --chain market.json --wallet buyer.json',
      'see the holders, and take back what none has earned',
    ],
  ]).action(async (id, flags) => (await import('../commands/job/keep.ts')).jobKeep(id, flags, io));

  const challenge = job
    .command('challenge')
    .description('Ask the holders of a result for a random piece, or enforce challenges that they have missed.')
    .argument('<id>', 'number of the job', readCount)
    .option('--holder <address>', 'the address of one stake key (default: all holders)', readAddress)
    .option('--wait', 'wait up to one period for the answers, and enforce those that are missing');
  withExamples(withWalletFlags(withChainFlags(challenge)), [
    ['murmur job challenge 1 --chain market.json --wallet buyer.json', 'run it again after one period'],
  ]).action(async (id, flags) => (await import('../commands/job/challenge.ts')).jobChallenge(id, flags, io));
}

export function addProvenance(program: Command, io: Io): void {
  const provenance = program
    .command('provenance')
    .description('Check a pulled model against the chain: its files, and the spec and data that validators attested.')
    .argument('<folder>', 'folder of `murmur pull` or `murmur job pull`');
  withExamples(withChainFlags(provenance), [
    ['murmur provenance job-1 --chain market.json', 'the result of a job'],
    ['murmur provenance digits -o json', 'a model of the Network in the cluster; as JSON'],
  ]).action(async (folder, flags) => (await import('../commands/job/provenance.ts')).provenance(folder, flags, io));
}
