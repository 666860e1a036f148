/** The flags that say which validators are seats, and how other owners reach them. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { readNames } from '../flags.ts';

export const readPair =
  (pattern: RegExp, example: string) =>
  (text: string, earlier: ReadonlyMap<string, string> | undefined): ReadonlyMap<string, string> => {
    const [, name, value] = pattern.exec(text) ?? [];
    if (name === undefined || value === undefined) throw new InvalidArgumentError(`Write it like ${example}.`);
    return new Map([...(earlier ?? []), [name, value]]);
  };

/** @param purpose completes "validators that ..." */
export const withSeatFlags = (command: Command, purpose: string): Command =>
  command
    .option('--seats <names>', `up to three validators that ${purpose} (default: the first three)`, readNames)
    .option(
      '--address <seat=host:port>',
      'where others reach a seat; can be repeated',
      readPair(/^([^=]+)=(.+)$/, 'flock-0=seat.example.org:4003'),
    )
    .addOption(
      new Option(
        '--expose <type>',
        'create Services: NodePort for seats with an address, LoadBalancer for all',
      ).choices(['NodePort', 'LoadBalancer']),
    );

/** For the commands that create one validator as the seat. */
export const withSingleSeat = (command: Command): Command =>
  command
    .requiredOption('--owner <name>', 'your name among the owners')
    .option('--address <host:port>', 'where other owners reach you; one of you needs this, or a load balancer')
    .addOption(
      new Option('--expose <type>', 'type of your Service (default with --address: NodePort)').choices([
        'NodePort',
        'LoadBalancer',
      ]),
    )
    .addOption(
      new Option('--embedded', 'use this machine, and not the current cluster').conflicts(['kubeconfig', 'context']),
    );
