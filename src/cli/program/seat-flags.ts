/** The flags that say which validators are seats, and how other owners reach them. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { readNames } from '../flags.ts';

const SERVICE_TYPES = ['NodePort', 'LoadBalancer', 'ClusterIP'];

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
        'create Services: NodePort or ClusterIP for seats with an address, LoadBalancer for all',
      ).choices(SERVICE_TYPES),
    );

function readPort(text: string): number {
  if (!/^\d{1,5}$/.test(text)) throw new InvalidArgumentError('Write it like 30443.');
  return Number(text);
}

export const withProxyFlags = (command: Command): Command =>
  command
    .option('--ca-file <file>', 'certificates of a private CA that your seats trust when they dial other owners')
    .option('--no-proxy', 'your seats dial other owners directly (default: through HTTPS_PROXY, except for NO_PROXY)');

/** For the commands that create one validator as the seat. */
export const withSingleSeat = (command: Command): Command =>
  withProxyFlags(command)
    .requiredOption('--owner <name>', 'your name among the owners')
    .option('--address <host:port>', 'where other owners reach you; one of you needs this, or a load balancer')
    .addOption(
      new Option(
        '--expose <type>',
        'type of your Service (default with --address: NodePort; for port 443 on Kubernetes: ClusterIP)',
      ).choices(SERVICE_TYPES),
    )
    .option('--node-port <port>', 'port that your reverse proxy forwards to (default for port 443: 30443)', readPort)
    .addOption(
      new Option('--embedded', 'use this machine, and not the current cluster').conflicts(['kubeconfig', 'context']),
    );
