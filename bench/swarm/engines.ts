import { join } from 'node:path';
import { IMAGE_ENV, IMAGE_FLAGS } from '../process.ts';
import { libtorrentPython } from './libtorrent.ts';
import type { FileConfig } from './messages.ts';
import { prepareOurs } from './murmuration-peer.ts';

/** Settings for libtorrent, see libtorrent_peer.py. */
export const LIBTORRENT_SETTINGS = ['default', 'tuned', 'super'] as const;
export type LibtorrentSetting = (typeof LIBTORRENT_SETTINGS)[number];

export type EngineName = 'ours' | `libtorrent ${LibtorrentSetting}`;

/** A program that distributes files. */
export interface Engine {
  readonly name: EngineName;
  /** Command line, to be followed by the path of the configuration. */
  readonly command: readonly [string, ...string[]];
  /** Returns the program-specific settings of each peer. */
  prepare(addresses: readonly string[], port: number, file: FileConfig): Promise<readonly unknown[]>;
}

/** Our peers, with the settings of the image. `BENCH_PROFILE="--cpu-prof --cpu-prof-dir=DIR"` is passed to Node. */
export function ours(): Engine {
  const flags = [...IMAGE_FLAGS, ...(process.env.BENCH_PROFILE?.split(' ') ?? [])];
  const variables = Object.entries(IMAGE_ENV).map(([name, value]) => `${name}=${value}`);
  return {
    name: 'ours',
    command: ['env', ...variables, process.execPath, ...flags, join(import.meta.dirname, 'peer.ts')],
    prepare: (addresses, port) => prepareOurs(addresses, port),
  };
}

/** Peers with libtorrent. @throws Error if it cannot be installed */
export function libtorrent(setting: LibtorrentSetting): Engine {
  return {
    name: `libtorrent ${setting}`,
    command: [libtorrentPython(), join(import.meta.dirname, 'libtorrent_peer.py')],
    prepare: async (addresses) => addresses.map(() => ({ setting })),
  };
}
