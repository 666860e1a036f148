import { installPython } from '../learning/processes/install-python.ts';

let python: string | undefined;

/** Installs libtorrent, once. @returns path of the interpreter */
export function libtorrentPython(): string {
  python ??= installPython({ name: 'libtorrent', version: '2.1.1', modules: 'libtorrent' });
  return python;
}
