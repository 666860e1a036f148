import { type Command, Option } from 'commander';
import { readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { RPC_HELP } from './chain-flags.ts';

export function addWorkerHire(worker: Command, io: Io): void {
  const hire = worker
    .command('hire')
    .description('Pay anybody who makes a deposit to train a model. Its weights and training rows become public.')
    .argument('<model>', 'name of the Model')
    .requiredOption('--chain <file>', 'file of `murmur chain deploy`')
    .option('--rpc <url>', `${RPC_HELP})`)
    .option('--price <tokens>', 'pay for 1000 rows, in all Models of the network (default: as before)')
    .option('--budget <tokens>', 'the most that all workers earn in a period; 0 closes the offer (default: as before)')
    .addOption(
      new Option('--expose <type>', 'set the type of the Service for workers').choices(['NodePort', 'LoadBalancer']),
    )
    .option('--address <host:port>', "where workers reach that Service (default: as in the Model's status)")
    .option('-y, --yes', 'go on without asking')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait until the offer is final')
        .argParser(readDuration)
        .default(1_800_000, '30 min'),
    );
  withExamples(withOutput(withCluster(hire)), [
    ['murmur worker hire digits --chain market.json --price 0.1 --budget 20', 'publish an offer'],
    ['murmur worker hire digits --chain market.json --budget 0', 'close it'],
  ]).action(async (model, flags) =>
    (await import('../commands/worker/chain/hire.ts')).workerHire({ ...flags, model }, io),
  );
}
