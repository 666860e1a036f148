import { errorMessage } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { consentPreimage } from '../votes/consent.ts';
import { keccak } from '../votes/typed-data.ts';
import { type Vote, votePreimage } from '../votes/vote.ts';
import type { Web3SignerDescription } from './key-description.ts';
import { uncompressedKey, verifySignature } from './stake-key.ts';
import type { VoteSigner } from './vote-signer.ts';
import { RemoteSignerError } from './vote-signer.ts';

/** Maximum number of response bytes to read, and of characters to quote in an error. */
const MAX_BYTES = 4096;
const MAX_SHOWN = 160;

/**
 * Signs with a key that a Web3Signer has, by its interface for arbitrary data: `POST /api/v1/eth1/sign/<key>` with `{data}`. It hashes the data with
 * keccak256, so it can sign votes of version 2 only.
 */
export function web3Signer(description: Web3SignerDescription, timeoutMs = 4_000): VoteSigner {
  const { web3signer, publicKey, ca, cert, key } = description;
  const { origin, hostname, pathname } = new URL(web3signer);
  const tls = Object.fromEntries(Object.entries({ ca, cert, key }).filter(([, value]) => value !== undefined));
  // A signer that has the key itself does not load undici.
  const client = import('undici').then(
    ({ Client }) => new Client(origin, { allowH2: false, connect: { timeout: timeoutMs, ...tls } }),
  );
  client.catch(() => undefined); // Each request reports the failure.
  const path = `${pathname.replace(/\/$/, '')}/api/v1/eth1/sign/0x${uncompressedKey(publicKey)}`;

  const ask = async (data: Uint8Array): Promise<{ readonly status: number; readonly text: string }> => {
    try {
      const answer = await (await client).request({
        method: 'POST',
        path,
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ data: `0x${Buffer.from(data).toString('hex')}` }),
        signal: AbortSignal.timeout(timeoutMs),
      });
      return { status: answer.statusCode, text: await beginningOf(answer.body) };
    } catch (cause) {
      const why = plainText(errorMessage(cause));
      const fix = /CERT|SSL|TLS|SIGNATURE/.test(errorCode(cause) ?? '')
        ? 'check ca, cert and key in the Secret, and its --tls-known-clients-file'
        : 'check that it runs and can be reached; it listens only on localhost without --http-listen-host';
      throw new RemoteSignerError(`no answer from the Web3Signer at ${origin}: ${why}; ${fix}`, { cause });
    }
  };

  const fixFor = (status: number): string => {
    if (status === 403) return `add ${hostname} to its --http-host-allowlist, which has only localhost by default`;
    if (status === 404)
      return `it does not have the key ${publicKey}, or does not run in mode eth1; load the key there`;
    return 'see its log';
  };

  const sign = async (preimage: Uint8Array): Promise<Uint8Array> => {
    const { status, text } = await ask(preimage);
    // r, s and a recovery byte, which votes do not have.
    const [, hex] = /^"?0x([0-9a-fA-F]{128})[0-9a-fA-F]{2}"?$/.exec(text.trim()) ?? [];
    if (status !== 200 || hex === undefined) {
      const shown = plainText(text);
      const body = shown === '' ? '' : ` (${shown})`;
      throw new RemoteSignerError(
        `the Web3Signer at ${origin} answered with status ${status}${body} and no signature; ${fixFor(status)}`,
      );
    }
    const signature = new Uint8Array(Buffer.from(hex, 'hex'));
    if (!verifySignature(keccak(preimage), signature, publicKey))
      throw new RemoteSignerError(`the signature of the Web3Signer at ${origin} is not from the key ${publicKey}`);
    return signature;
  };

  return {
    publicKey,
    formats: [2],
    sign: async (vote: Vote) => {
      if (vote.v !== 2) throw new RemoteSignerError('a Web3Signer can only sign votes of version 2');
      return sign(votePreimage(vote));
    },
    consent: (consent) => sign(consentPreimage(consent)),
    close: async () => (await client).destroy(),
  };
}

/** Stops reading at the limit instead of failing, so that a long error page of a proxy does not hide its status. */
async function beginningOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  let read = Buffer.alloc(0);
  for await (const part of body) {
    read = Buffer.concat([read, part.subarray(0, MAX_BYTES - read.byteLength)]);
    if (read.byteLength === MAX_BYTES) break;
  }
  return read.toString('utf8');
}

/** One short line of printable ASCII: the text ends up in logs, conditions and terminals. */
function plainText(text: string): string {
  const line = text.replace(/[^!-~]+/g, ' ').trim();
  return line.length > MAX_SHOWN ? `${line.slice(0, MAX_SHOWN)}...` : line;
}
