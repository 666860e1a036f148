/** The words for a dial that has ended before a seat: the cause, a semicolon, and the fix. A report has room for 300 characters. */
import { PROXY_FILES } from '../../../../api/index.ts';
import { errorCode } from '../../../../lib/disk/index.ts';
import type { Failure, HopError } from './hop-error.ts';

const SECRET = 'the Secret of spec.proxy';
const CORRECT_PROXY = `${PROXY_FILES.proxy} in ${SECRET}`;

/** Of what others have sent, only the status is quoted. @param at the addresses of the seat */
export function hopProblem({ failure, cause }: HopError, at: string): string {
  const code = errorCode(cause) ?? '';
  switch (failure.hop) {
    case 'settings':
      return settingsProblem(failure.key);
    case 'proxy':
      return ['ENOTFOUND', 'EAI_AGAIN', 'EAI_FAIL', 'ENODATA'].includes(code)
        ? `the name of our proxy ${failure.proxy} does not resolve; check DNS, and ${CORRECT_PROXY}`
        : `our proxy ${failure.proxy} cannot be reached; check that it runs, that pods may connect to it, and ${CORRECT_PROXY}`;
    case 'tunnel':
      return tunnelProblem(failure, at);
    case 'tls':
      return `${at} accepts connections, but no seat answers there, with or without TLS; check the port, that the seat is running, and that no firewall cuts TLS to this name`;
    case 'certificate':
      return certificateProblem(code, failure.proxy === undefined ? at : `our proxy ${failure.proxy}`);
    case 'upgrade':
      return upgradeProblem(failure.status, at);
  }
}

function settingsProblem(key: string | undefined): string {
  if (key === undefined)
    return `${SECRET} has neither ${PROXY_FILES.proxy} nor ${PROXY_FILES.authorities}; add one of these keys`;
  return key === PROXY_FILES.proxy
    ? `${CORRECT_PROXY} is not the address of an HTTP proxy; write it like http://USER:PASSWORD@HOST:PORT, with special characters percent-encoded`
    : `${key} in ${SECRET} is not a certificate; give it in PEM format`;
}

function tunnelProblem({ proxy, status, hasLogin }: Extract<Failure, { hop: 'tunnel' }>, at: string): string {
  const ours = `our proxy ${proxy}`;
  if (status === 407) {
    return hasLogin
      ? `${ours} refuses the password (407); correct ${CORRECT_PROXY}, and check that the proxy allows Basic authentication`
      : `${ours} wants a password (407); add USER:PASSWORD@ to ${CORRECT_PROXY}`;
  }
  if (status === undefined)
    return `${ours} does not answer the request for ${at}; ask its administrator whether it can reach this address, and check the scheme and port of ${CORRECT_PROXY}`;
  return status >= 500
    ? `${ours} cannot reach ${at} (${status}); check that the name is in the proxy's DNS, and that the other owner's port is open to it`
    : `${ours} forbids ${at} (${status}); ask its administrator to allow CONNECT to this address, which most proxies do only for port 443, or add it to ${PROXY_FILES.exceptions}`;
}

function certificateProblem(code: string, of: string): string {
  const certificate = `the TLS certificate of ${of}`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `${certificate} is for another name; it needs one for this name, or the address is wrong`;
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return `${certificate} has expired or is not valid yet; check our clock, or have it renewed`;
  return `${certificate} is not trusted; give its CA, or that of a proxy that inspects TLS, with --ca-file or as ${PROXY_FILES.authorities} in ${SECRET}`;
}

function upgradeProblem(status: number | undefined, at: string): string {
  const server = `a web server answers at ${at}`;
  if (status === undefined || status === 404 || status >= 500)
    return `${server}, but no seat behind it (${status ?? 'no reply'}); its owner has to forward this name to the seat's port, and the seat listens only once that owner has signed`;
  return status === 401 || status === 403 || status === 429
    ? `${server}, but refuses us (${status}); its owner has to admit our address without a login, and a proxy that inspects TLS has to allow WebSockets`
    : `${server}, but opens no WebSocket (${status}); it, and a proxy that inspects TLS, have to pass on the headers Upgrade and Connection`;
}
