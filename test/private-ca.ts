import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Writes `ca.crt`, and `tls.crt` with `tls.key` for a server with these names. Returns their content. */
export function privateCa(folder: string, names: readonly string[]): { ca: string; cert: string; key: string } {
  const make = (name: string, ...more: string[]): void => {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`];
    const args = ['req', '-x509', '-days', '2', '-subj', `/CN=${name}`, '-out', `${name}.crt`, ...key, ...more];
    execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
  };
  make('ca');
  const alternatives = `subjectAltName=${names.map((name) => `DNS:${name}`).join()}`;
  make('tls', '-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', alternatives, '-addext', 'basicConstraints=CA:FALSE');
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  return { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') };
}
