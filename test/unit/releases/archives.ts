/**
 * Files that releases before the last one have written, with the code of their commits. They never change. `facts.json` in an archive
 * has what that release reported. The private keys were made for the recording, and belong to no network.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export type Archive =
  /** The objects and the volumes of a stopped embedded cluster with one validator. Release 0.1.0 had no such cluster. */
  | `cluster-${'0.2.0' | '0.3.0' | '0.4.0' | '0.5.0'}`
  /** The keys and the volume of a validator. */
  | 'volume-0.1.0'
  /** A pretrained model on a volume, as whole files. */
  | 'base-0.3.0'
  /** The signing history, the ledger and the statements of a validator with a deposit, and the journal of a gas account. */
  | 'deposit-0.3.0'
  /** The creation code of the first contracts. */
  | 'contracts-0.3.0';

const fileOf = (archive: Archive): string => join(import.meta.dirname, 'archives', `${archive}.tar.gz`);

export const readArchived = (archive: Archive, path: string): Buffer =>
  execFileSync('tar', ['-xzOf', fileOf(archive), path]);

/** Unpacks an archive, and returns its facts. */
export function restore<Facts>(archive: Archive, into: string): Facts {
  execFileSync('tar', ['-xzf', fileOf(archive), '-C', into]);
  return JSON.parse(readFileSync(join(into, 'facts.json'), 'utf8'));
}
