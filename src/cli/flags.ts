/** Flags that several commands share, and the parsers of flag values. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseListenAddress } from '../api/listen-address.ts';
import type { ClusterOptions } from '../client/cluster/find-kubeconfig.ts';
import { parseDuration } from '../lib/base/index.ts';

/** Which cluster and namespace a command talks to. */
export type ClusterFlags = ClusterOptions;

/** How a result is printed: as text, or as JSON with stable fields. */
export interface OutputFlags {
  readonly output?: 'json';
}

/** Adds --namespace, --kubeconfig and --context. */
export function withCluster(command: Command): Command {
  return command
    .option('-n, --namespace <name>', 'namespace of the fleet (default: that of the context)')
    .option(
      '--kubeconfig <file>',
      'kubeconfig to use (default: $KUBECONFIG, the cluster of `murmur up`, ~/.kube/config)',
    )
    .option('--context <name>', 'context of the kubeconfig (default: its current one)');
}

/** Adds --api-key-file. */
export const withApiKey = (command: Command): Command =>
  command.option(
    '--api-key-file <file>',
    "file with the Model's API key (default: $MURMURATION_API_KEY, else its Secret)",
  );

/** Adds -o json. */
export function withOutput(command: Command): Command {
  return command.addOption(
    new Option('-o, --output <format>', 'json: machine-readable, with stable fields').choices(['json']),
  );
}

/** Adds examples at the top of --help. */
export function withExamples(
  command: Command,
  examples: readonly (readonly [line: string, meaning: string])[],
): Command {
  const width = Math.max(...examples.map(([line]) => line.length));
  const lines = examples.map(([line, meaning]) => `  ${line.padEnd(width)}   ${meaning}`);
  return command.addHelpText('before', `Examples:\n${lines.join('\n')}\n`);
}

/** Parses `15m`, `90s` or `1h30m` to milliseconds. */
export function readDuration(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds === undefined || milliseconds <= 0) {
    throw new InvalidArgumentError('Write a duration such as 90s, 15m or 1h30m.');
  }
  return milliseconds;
}

/** Parses a whole number of at least 1. */
export function readCount(text: string): number {
  const count = Number(text);
  if (!Number.isSafeInteger(count) || count < 1) throw new InvalidArgumentError('Write a whole number of at least 1.');
  return count;
}

/** Parses a comma-separated list of names. */
export function readNames(text: string): readonly string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** Parses an address to listen on: `:8080`, `0.0.0.0:8080`, `[::]:8080`, or `0` for none. */
export function readAddress(text: string): string {
  if (text === '0') return text;
  if (parseListenAddress(text) === undefined) {
    throw new InvalidArgumentError('Write host:port or :port, such as 0.0.0.0:8080 or :8080.');
  }
  return text;
}

/** Parses `namespace/network`. */
export function readNetwork(text: string): string {
  if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?\/[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(text)) {
    throw new InvalidArgumentError('Write namespace/network, such as default/default.');
  }
  return text;
}
