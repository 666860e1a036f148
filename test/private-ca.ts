import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Writes `ca.crt`, and `tls.crt` with `tls.key` for a server with these names. Returns their content. */
export function privateCa(folder: string, names: readonly string[]): { ca: string; cert: string; key: string } {
  const openssl = (...args: string[]): void => void execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
  // In three steps, since `req` of LibreSSL, which macOS has, cannot sign with a CA.
  const make = (name: string, signer: readonly string[], extensions: readonly string[]): void => {
    const [key, request, file] = [`${name}.key`, `${name}.csr`, `${name}.ext`];
    writeFileSync(join(folder, file), ['subjectKeyIdentifier=hash', ...extensions, ''].join('\n'));
    openssl('ecparam', '-genkey', '-name', 'prime256v1', '-noout', '-out', key);
    openssl('req', '-new', '-key', key, '-subj', `/CN=${name}`, '-out', request);
    openssl(
      'x509',
      '-req',
      '-sha256',
      '-days',
      '2',
      '-in',
      request,
      '-extfile',
      file,
      '-out',
      `${name}.crt`,
      ...signer,
    );
  };
  make('ca', ['-signkey', 'ca.key'], ['basicConstraints=critical,CA:TRUE']);
  const alternatives = `subjectAltName=${names.map((name) => `DNS:${name}`).join()}`;
  const byCa = ['-CA', 'ca.crt', '-CAkey', 'ca.key', '-set_serial', '2'];
  make('tls', byCa, [alternatives, 'authorityKeyIdentifier=keyid', 'basicConstraints=CA:FALSE']);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  return { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') };
}
