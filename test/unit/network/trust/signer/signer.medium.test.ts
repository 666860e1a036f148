import { spawnSync } from 'node:child_process';
import { chmod, readFile, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { type Logger, pino } from 'pino';
import { Client } from 'undici';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  generateStakeKey,
  ProtectionStore,
  publicKeyOf,
  readLastVotes,
  type Signer,
  SignerClient,
  SignerRefusedError,
  SignerUnavailableError,
  SocketInUseError,
  startSigner,
  type Vote,
  verifyVote,
} from '../../../../../src/network/trust/index.ts';
import { patient } from '../../../../time-limits.ts';
import { folder, versionCid } from '../fixtures.ts';

interface Setup {
  readonly dir: string;
  readonly socket: string;
  readonly keyFile: string;
  readonly lines: string[];
  readonly client: SignerClient;
  /** @param only the public key that is reserved for it */
  start(only?: string): Promise<Signer>;
}

async function setup(): Promise<Setup> {
  const dir = await folder();
  const socket = join(dir, 'run', 'signer.sock');
  const keyFile = join(dir, 'stake.key');
  const lines: string[] = [];
  const log: Logger = pino(
    { level: 'debug' },
    new Writable({ write: (chunk, _encoding, done) => done(lines.push(String(chunk)) > 0 ? null : undefined) }),
  );
  const client = new SignerClient({ socket, timeoutMs: 10_000 });
  onTestFinished(() => client.close());
  const start = async (only?: string): Promise<Signer> => {
    const protectionDir = join(dir, 'protection');
    const signer = await startSigner({
      ...{ keyFile, socket, protectionDir, only, log, retryMs: 20, recheckMs: 20 },
      lastVotesFile: join(dir, 'last-votes'),
    });
    onTestFinished(() => signer.close());
    return signer;
  };
  return { dir, socket, keyFile, lines, client, start };
}

const vote = (voter: string, age = 100, version = 1): Vote => ({
  v: 1,
  network: 'n',
  model: 'm',
  age,
  version: versionCid(version),
  voter,
});

/** An untyped request, as somebody else in the pod could make it. */
async function raw(
  socket: string,
  method: 'GET' | 'POST',
  path: string,
  body?: string,
): Promise<{ status: number; json: unknown }> {
  const client = new Client('http://signer', { socketPath: socket });
  onTestFinished(() => client.close());
  const answer = await client.request({
    method,
    path,
    ...(body === undefined ? {} : { body, headers: { 'content-type': 'application/json' } }),
  });
  return { status: answer.statusCode, json: await answer.body.json() };
}

describe('a signer that has a key reserved', () => {
  it('signs with no other key, also if the Secret is changed while it runs', async () => {
    const { keyFile, start, client, lines } = await setup();
    const [mine, other] = [generateStakeKey(), generateStakeKey()];
    await writeFile(keyFile, mine);
    const signer = await start(publicKeyOf(mine));
    await signer.ready;
    await writeFile(keyFile, other);
    await vi.waitFor(() => expect(lines.join('')).toContain('is reserved for this pod'), patient(10_000));
    await client.sign(vote(publicKeyOf(mine)));
    await expect(client.sign(vote(publicKeyOf(other)))).rejects.toThrow();
  });
});

describe('a signer on its socket', () => {
  it('returns its public key and signs votes', async () => {
    const { keyFile, client, start } = await setup();
    const secret = generateStakeKey();
    await writeFile(keyFile, secret);
    const publicKey = await (await start()).ready;
    expect(publicKey).toBe(publicKeyOf(secret));
    expect((await client.describe()).publicKey).toBe(publicKey);
    const wanted = vote(publicKey);
    expect(verifyVote({ vote: wanted, signature: await client.sign(wanted) })).toBe(true);
  });

  it('leaves its last vote on each model behind, if there is a file for that', async () => {
    const { dir, keyFile, client, start } = await setup();
    const file = join(dir, 'last-votes');
    await writeFile(keyFile, generateStakeKey());
    const publicKey = await (await start()).ready;
    await client.sign(vote(publicKey, 50));
    await expect(readFile(file)).rejects.toThrow('ENOENT');
    await writeFile(file, 'a longer text than the votes, which has to disappear as a whole when they are written');
    const other = (age: number): Vote => ({ ...vote(publicKey, age), model: 'other' });
    for (const one of [vote(publicKey, 200), other(300), vote(publicKey, 200)]) await client.sign(one);
    expect(readLastVotes(await readFile(file, 'utf8'))).toEqual(
      new Map([
        ['m', 200],
        ['other', 300],
      ]),
    );
  });

  it('signs votes of both versions, and protects them together', async () => {
    const { keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const publicKey = await (await start()).ready;
    const inSet = (version: number): Vote => ({ ...vote(publicKey, 100, version), v: 2, set: 'ab'.repeat(32) });
    expect(verifyVote({ vote: inSet(1), signature: await client.sign(inSet(1)) })).toBe(true);
    await expect(client.sign(vote(publicKey, 100, 2))).rejects.toMatchObject({ code: 'DoubleVote' });
    await expect(client.sign(inSet(2))).rejects.toMatchObject({ code: 'DoubleVote' });
  });

  it('refuses a second, different vote for one height with 409 and the reason, and signs the first again', async () => {
    const { keyFile, client, socket, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const publicKey = await (await start()).ready;
    const first = await client.sign(vote(publicKey));
    expect(await client.sign(vote(publicKey))).toEqual(first);
    await expect(client.sign(vote(publicKey, 100, 2))).rejects.toMatchObject({
      name: 'SignerRefusedError',
      code: 'DoubleVote',
    });
    const { network, model, age, version } = vote(publicKey, 100, 2);
    const answer = await raw(socket, 'POST', '/v1/votes', JSON.stringify({ network, model, age, version }));
    expect(answer).toMatchObject({
      status: 409,
      json: { reason: 'DoubleVote', message: expect.stringContaining('for this age') },
    });
  });

  it('refuses votes that it may have signed before its volume was lost', async () => {
    const { keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const publicKey = await (await start()).ready;
    await expect(client.sign(vote(publicKey, 100), 100)).rejects.toMatchObject({ code: 'DoubleVote' });
    await expect(client.sign(vote(publicKey, 200), 100)).resolves.toBeInstanceOf(Uint8Array);
  });

  it('still refuses them after a restart', async () => {
    const { keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const signer = await start();
    const publicKey = await signer.ready;
    await client.sign(vote(publicKey));
    await signer.close();
    await (await start()).ready;
    await expect(client.sign(vote(publicKey, 100, 2))).rejects.toThrow(SignerRefusedError);
    await expect(client.sign(vote(publicKey, 200, 2))).resolves.toBeInstanceOf(Uint8Array);
  });

  it('votes with another key after a change, and still remembers the votes of the first', async () => {
    const { keyFile, client, start } = await setup();
    const [one, two] = [generateStakeKey(), generateStakeKey()];
    const change = async (secret: Uint8Array): Promise<string> => {
      await writeFile(keyFile, secret);
      await vi.waitFor(
        async () => expect((await client.describe()).publicKey).toBe(publicKeyOf(secret)),
        patient(5_000),
      );
      return publicKeyOf(secret);
    };
    await writeFile(keyFile, one);
    const signer = await start();
    const first = await signer.ready;
    await client.sign(vote(first));
    // In a running signer.
    const second = await change(two);
    await client.sign(vote(second, 100, 2));
    await expect(client.sign(vote(first, 200))).rejects.toMatchObject({ code: 'OtherKey' });
    await change(one);
    await expect(client.sign(vote(first, 100, 2))).rejects.toMatchObject({ code: 'DoubleVote' });
    await signer.close();
    // And by a restart.
    await writeFile(keyFile, two);
    await (await start()).ready;
    await expect(client.sign(vote(second, 100, 1))).rejects.toMatchObject({ code: 'DoubleVote' });
    await expect(client.sign(vote(second, 200, 1))).resolves.toBeInstanceOf(Uint8Array);
  });

  it('says whether it knows all votes of its key, and which ones', async () => {
    const { keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const signer = await start();
    const publicKey = await signer.ready;
    const { network, model, age, version } = vote(publicKey);
    await client.sign(vote(publicKey));
    expect(await client.history()).toEqual({ publicKey, votes: [{ network, model, age, version }] });
    const { record } = await client.describe();
    await signer.close();
    await (await start()).ready;
    expect(await client.describe()).toEqual({ publicKey, record, unmarked: false });
  });

  it('signs only one of several different votes at the same time', async () => {
    const { keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const publicKey = await (await start()).ready;
    const results = await Promise.allSettled(
      [1, 2, 3, 4, 5].map((version) => client.sign(vote(publicKey, 100, version))),
    );
    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('can be used by its owner and group only', async () => {
    const { keyFile, socket, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    await start();
    expect(((await stat(socket)).mode & 0o777).toString(8)).toBe('660');
  });

  it('is not ready, with a reason, until the key file is valid', async () => {
    const { keyFile, client, socket, lines, start } = await setup();
    const signer = await start();
    const expectWaiting = async (why: string): Promise<void> => {
      await waitFor(() => lines.some((line) => line.includes(why)));
      const message = expect.stringContaining(why);
      expect(await raw(socket, 'GET', '/healthz')).toMatchObject({
        status: 503,
        json: { reason: 'NotReady', message },
      });
    };
    await expectWaiting('there is no stake key file');
    await expect(client.describe()).rejects.toMatchObject({ code: 'NotReady' });
    const shards = 'c0ffee'.repeat(8);
    await writeFile(keyFile, shards);
    await expectWaiting('neither 32 raw bytes nor 64 hex digits');
    const waitingLines = lines.length;
    const secret = generateStakeKey();
    await writeFile(keyFile, `${Buffer.from(secret).toString('hex')}\n`);
    expect(await signer.ready).toBe(publicKeyOf(secret));
    expect(await raw(socket, 'GET', '/healthz')).toMatchObject({ status: 200 });
    expect(waitingLines).toBeLessThan(10);
    expect(lines.join('')).not.toContain(shards);
    expect(lines.join('')).not.toContain(Buffer.from(secret).toString('hex'));
  });

  it('does not sign when its protection store cannot be opened, and says so', async () => {
    const { dir, keyFile, client, lines, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    await writeFile(join(dir, 'protection'), 'a file where the folder should be');
    await start();
    await waitFor(() => lines.some((line) => line.includes('EEXIST') || line.includes('ENOTDIR')));
    await expect(client.describe()).rejects.toMatchObject({ code: 'NotReady' });
  });

  it('replaces the socket file of a crashed signer, but not of a running one', async () => {
    const { dir, keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    await (await start()).ready;
    await expect(start()).rejects.toThrow(SocketInUseError);
    await expect(client.describe()).resolves.toHaveProperty('publicKey');
    const dead = join(dir, 'dead.sock');
    const other = new SignerClient({ socket: dead });
    onTestFinished(() => other.close());
    await leaveSocketBehind(dead);
    const log = pino({ level: 'silent' });
    const signer = await startSigner({ keyFile, socket: dead, protectionDir: join(dir, 'other'), log });
    onTestFinished(() => signer.close());
    await signer.ready;
    await expect(other.describe()).resolves.toHaveProperty('publicKey');
  });

  it('is not ready when another signer uses its protection store', async () => {
    const { dir, keyFile, socket, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const publicKey = await (await start()).ready;
    await ProtectionStore.open(join(dir, 'protection'), publicKey);
    await expect(client.sign(vote(publicKey))).rejects.toMatchObject({ code: 'ProtectionTaken' });
    expect(await raw(socket, 'GET', '/healthz')).toMatchObject({ status: 503, json: { reason: 'ProtectionTaken' } });
  });

  it.each<[string, string, string, string | undefined, number]>([
    ['a body that is not a vote', 'POST', '/v1/votes', '{"model":1}', 400],
    ['a body that is not JSON', 'POST', '/v1/votes', '{', 400],
    [
      'a body with more in it',
      'POST',
      '/v1/votes',
      '{"network":"n","model":"m","age":1,"version":"x","digest":"00"}',
      400,
    ],
    ['an endless body', 'POST', '/v1/votes', `"${'x'.repeat(100_000)}"`, 400],
    ['an unknown path', 'GET', '/v1/key', undefined, 404],
  ])('answers %s with an error and signs nothing', async (_what, method, path, body, status) => {
    const { keyFile, socket, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    await (await start()).ready;
    expect((await raw(socket, method as 'GET', path, body)).status).toBe(status);
  });

  it('removes its socket when it stops', async () => {
    const { keyFile, socket, dir, client } = await setup();
    await writeFile(keyFile, generateStakeKey());
    const stop = new AbortController();
    const log = pino({ level: 'silent' });
    const signer = await startSigner({ keyFile, socket, protectionDir: join(dir, 'p'), log, signal: stop.signal });
    await signer.ready;
    stop.abort();
    await signer.closed;
    await expect(stat(socket)).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(client.describe()).rejects.toThrow(SignerUnavailableError);
  });
});

describe('a signer client', () => {
  it('reports that no signer listens', async () => {
    const { client } = await setup();
    await expect(client.describe()).rejects.toThrow(/no valid answer from the signer at .*signer\.sock/);
  });

  it('times out when there is no answer', async () => {
    const dir = await folder();
    const socket = join(dir, 'silent.sock');
    const server = createServer(() => undefined).listen(socket);
    onTestFinished(() => void server.close());
    const client = new SignerClient({ socket, timeoutMs: 100 });
    onTestFinished(() => client.close());
    await expect(client.describe()).rejects.toThrow(SignerUnavailableError);
  });

  it('refuses a signature from another key', async () => {
    const { keyFile, client, start } = await setup();
    await writeFile(keyFile, generateStakeKey());
    await (await start()).ready;
    await expect(client.sign(vote(publicKeyOf(generateStakeKey())))).rejects.toMatchObject({ code: 'OtherKey' });
  });
});

/** Wait at most five seconds for something to become so. */
async function waitFor(holds: () => boolean): Promise<void> {
  const look = () => {
    if (!holds()) throw new Error('not yet');
  };
  await vi.waitFor(look, patient(5_000));
}

/** A socket file whose owner is gone. */
async function leaveSocketBehind(path: string): Promise<void> {
  spawnSync(process.execPath, [
    '-e',
    `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`,
  ]);
  await chmod(path, 0o660);
}
