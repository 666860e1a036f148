/** `murmur worker`: computers outside the fleet that train a model. */
import { type Command, Option } from 'commander';
import { readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { addWorkerDeposits } from './worker-deposit-commands.ts';
import { addWorkerHire } from './worker-hire-command.ts';
import { addWorkerRun } from './worker-run-command.ts';

const minute = 60_000;
const day = 24 * 60 * minute;

export function addWorker(program: Command, io: Io): void {
  const worker = program.command('worker').description('Train a model on lent computers, which need no Kubernetes.');
  withExamples(worker, [
    ['murmur worker invite digits --out laptop.json', 'write an invitation for one computer'],
    ['murmur worker run laptop.json', 'lend this computer'],
    ['murmur worker list', 'show who works'],
  ]);
  const invite = worker
    .command('invite')
    .description('Write an invitation for one computer. It will see the weights and the training rows.')
    .argument('<model>', 'name of the Model')
    .requiredOption('--out <file>', 'file to create (mode 0600, never overwritten); - for standard output')
    .option('--name <name>', 'name of the worker (default: after the file)')
    .addOption(new Option('--for <duration>', 'how long it is valid').argParser(readDuration).default(30 * day, '30 d'))
    .option('--enable', 'set learning.workers if the Model lacks it; its training is kept')
    .addOption(
      new Option('--expose <type>', 'set the type of the Service for workers').choices(['NodePort', 'LoadBalancer']),
    )
    .option('--address <host:port>', "where the worker reaches that Service (default: as in the Model's status)")
    .addOption(
      new Option('--timeout <duration>', 'how long to wait for the operator and a load balancer')
        .argParser(readDuration)
        .default(3 * minute, '3 min'),
    );
  withExamples(withOutput(withCluster(invite)), [
    ['murmur worker invite digits --out laptop.json --enable', 'the first one in an embedded cluster'],
    ['murmur worker invite digits --out laptop.json --enable --expose LoadBalancer', 'the first one in a cloud'],
    ['murmur worker invite digits --out desktop.json --for 12h', 'another one, for a night'],
  ]).action(async (model, flags) =>
    (await import('../commands/worker/invite.ts')).workerInvite({ ...flags, model }, io),
  );
  addWorkerHire(worker, io);
  addWorkerRun(worker, io);
  addWorkerDeposits(worker, io);
  const list = worker
    .command('list')
    .description('Show workers, their states, and what they have computed and earned.')
    .argument('[model]', 'name of the Model (default: all)');
  withExamples(withOutput(withCluster(list)), [
    ['murmur worker list', 'of all Models'],
    ['murmur worker list digits -o json', 'of one, for a script'],
  ]).action(async (model, flags) => (await import('../commands/worker/list.ts')).workerList({ ...flags, model }, io));
  const revoke = worker
    .command('revoke')
    .description('Disconnect a worker: end its invitation, or give notice to its deposit.')
    .argument('<model>', 'name of the Model')
    .argument('<name>', 'name of the worker');
  withExamples(withOutput(withCluster(revoke)), [
    ['murmur worker revoke digits laptop', 'its file no longer works'],
    ['murmur worker revoke digits laptop -n vision', 'in another namespace'],
  ]).action(async (model, name, flags) =>
    (await import('../commands/worker/revoke.ts')).workerRevoke({ ...flags, model, name }, io),
  );
}
