import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { describe, expect, it, onTestFinished } from 'vitest';
import { depositDigest } from '../../../../../src/market/chain/index.ts';
import { MalformedKeyError, type Vote, verifySignature, verifyVote } from '../../../../../src/network/trust/index.ts';
import { openVoteSigner, stakePublicKey } from '../../../../../src/network/trust/signer/key-file.ts';
import { CONSENT, versionCid } from '../fixtures.ts';

const secret = new Uint8Array(32).fill(7);
const publicKey = Buffer.from(secp256k1.getPublicKey(secret)).toString('hex');
const identifier = Buffer.from(secp256k1.getPublicKey(secret, false)).toString('hex').slice(2);
const vote: Vote = {
  v: 2,
  network: 'n',
  model: 'm',
  age: 500,
  version: versionCid(1),
  set: 'ab'.repeat(32),
  voter: publicKey,
};

/** A server that signs as Web3Signer does: keccak256 of the data, and the signature with its recovery byte as text. */
async function server(keys: Readonly<Record<string, Uint8Array>>): Promise<string> {
  return listen(async (request, response) => {
    const [, name] = /^\/api\/v1\/eth1\/sign\/0x([0-9a-f]{128})$/.exec(request.url ?? '') ?? [];
    const key = keys[name ?? ''];
    if (key === undefined) return void response.writeHead(404).end();
    const { data } = JSON.parse(await text(request)) as { data: string };
    const digest = keccak_256(Buffer.from(data.slice(2), 'hex'));
    const signature = Buffer.from(secp256k1.sign(digest, key, { prehash: false })).toString('hex');
    response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' }).end(`0x${signature}1b`);
  });
}

async function listen(answer: RequestListener): Promise<string> {
  const http = createServer(answer);
  await new Promise<void>((listening) => http.listen(0, '127.0.0.1', listening));
  onTestFinished(() => void http.close());
  return `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
}

const open = (descriptor: object) => {
  const signer = openVoteSigner(Buffer.from(JSON.stringify(descriptor)), 'the file');
  onTestFinished(() => signer.close?.());
  return signer;
};

describe('a key in a Web3Signer', () => {
  it('signs votes of version 2', async () => {
    const signer = open({ web3signer: await server({ [identifier]: secret }), publicKey });
    expect(signer.publicKey).toBe(publicKey);
    expect(verifyVote({ vote, signature: await signer.sign(vote) })).toBe(true);
    expect(signer.formats).toEqual([2]);
  });

  it('consents to a deposit', async () => {
    const signer = open({ web3signer: await server({ [identifier]: secret }), publicKey });
    expect(verifySignature(depositDigest(CONSENT), await signer.consent(CONSENT), publicKey)).toBe(true);
  });

  it('says why there is no signature', async () => {
    await expect(open({ web3signer: await server({}), publicKey }).sign(vote)).rejects.toThrow(/does not have the key/);
    const other = await server({ [identifier]: new Uint8Array(32).fill(8) });
    await expect(open({ web3signer: other, publicKey }).sign(vote)).rejects.toThrow(/is not from the key/);
    await expect(open({ web3signer: 'http://127.0.0.1:9', publicKey }).sign(vote)).rejects.toThrow(/no answer from/);
  });

  const failure = async (status: number, body: string): Promise<string> => {
    const web3signer = await listen((_, response) => response.writeHead(status).end(body));
    return open({ web3signer, publicKey })
      .sign(vote)
      .then(
        () => 'signed',
        (error: Error) => error.message,
      );
  };

  it('says which host name the server has to allow', async () => {
    expect(await failure(403, '{"message":"Host not authorized."}')).toMatch(
      /status 403 .*Host not authorized.*add 127\.0\.0\.1 to its --http-host-allowlist/,
    );
  });

  it('shows the beginning of a long error page as one line of plain text', async () => {
    const message = await failure(502, `Bad\r\n\u001b\u202eGateway ${'x'.repeat(100_000)}`);
    expect(message).toMatch(/^[ -~]*status 502 \(Bad Gateway x+\.\.\.\)[ -~]*$/);
    expect(message.length).toBeLessThan(300);
  });

  it('names the settings of TLS when the handshake fails', async () => {
    const web3signer = (await server({})).replace('http:', 'https:');
    await expect(open({ web3signer, publicKey }).sign(vote)).rejects.toThrow(/check ca, cert and key/);
  });

  it('can be named as the server lists it', async () => {
    const signer = open({ web3signer: await server({ [identifier]: secret }), publicKey: `0x${identifier}` });
    expect(signer.publicKey).toBe(publicKey);
    expect(verifyVote({ vote, signature: await signer.sign(vote) })).toBe(true);
  });

  it('is described by a key file, of which the operator needs the public key only', () => {
    const file = (content: object) => Buffer.from(JSON.stringify(content));
    expect(stakePublicKey(file({ web3signer: 'https://signer.example:9000', publicKey }), 'the file')).toBe(publicKey);
    expect(stakePublicKey(secret, 'the file')).toBe(publicKey);
    expect(() => stakePublicKey(file({ web3signer: 'ftp://x', publicKey }), 'the file')).toThrow(MalformedKeyError);
    const address = file({ web3signer: 'https://signer.example', publicKey: `0x${'ab'.repeat(20)}` });
    expect(() => stakePublicKey(address, 'the file')).toThrow(/publicKey: must be a secp256k1 public key/);
    expect(() => stakePublicKey(Buffer.from('{'), 'the file')).toThrow(/not valid/);
  });
});
