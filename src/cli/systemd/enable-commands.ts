/** The commands that put a unit into service. Pure. */
import { basename, dirname, join } from 'node:path';
import { quoted } from '../../client/repeated-flags.ts';
import type { ClusterPaths } from '../cluster/embedded-paths.ts';
import type { Account } from './account.ts';

export interface EnableOptions {
  /** Path of the unit file. */
  readonly file: string;
  readonly account: Account;
  /** The cluster that the unit runs. */
  readonly paths: Pick<ClusterPaths, 'name' | 'folder'>;
  /** The caller's cluster and the files beside it, if they go to another user. */
  readonly moved?: { readonly paths: ClusterPaths; readonly files: readonly string[] } | undefined;
  /** Starts `murmur`. */
  readonly program: readonly string[];
}

/** One command a line. Each runs only if those before it have succeeded. */
export function enableCommands(options: EnableOptions): string {
  const { file, account } = options;
  const unit = basename(file);
  return [
    ...(account.kind === 'caller' ? [] : forOtherUser(options)),
    ['sudo', 'install', '-m', '644', file, `/etc/systemd/system/${unit}`],
    ['sudo', 'systemctl', 'daemon-reload'],
    ['sudo', 'systemctl', 'enable', unit],
    // Unlike `start`, it also applies a unit that was written again.
    ['sudo', 'systemctl', 'restart', unit],
  ]
    .map((words) => words.map(quoted).join(' '))
    .join(' &&\n');
}

function forOtherUser({ account, paths, moved, program }: EnableOptions): readonly (readonly string[])[] {
  const { name, home, kind } = account;
  const data = dirname(paths.folder);
  const create = ['sudo', 'useradd', '--system', '--create-home', '--home-dir', home, '--shell', '/bin/bash', name];
  const prepare = [...(kind === 'new' ? [create] : []), ['sudo', '-u', name, 'mkdir', '-p', '-m', '700', paths.folder]];
  if (moved === undefined) return prepare;
  return [
    ...prepare,
    [...program, 'cluster', '--name', paths.name, '--stop'],
    // It fails if that user has a cluster already. A copy would be a second signer with the same keys.
    ['sudo', 'mv', '-T', moved.paths.folder, paths.folder],
    ...moved.files.map((file) => ['sudo', 'cp', '-p', file, join(data, basename(file))]),
    ['rm', '-f', moved.paths.kubeconfig],
    ['sudo', 'chown', '-hR', `${name}:`, data],
    ['sudo', 'sync', '-f', data],
  ];
}
