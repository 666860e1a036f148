import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { chainFund } from '../../../../src/cli/commands/chain/fund.ts';
import { chainStart, chainStop } from '../../../../src/cli/commands/chain/start.ts';
import { ANVIL_PACKAGES, ANVIL_VERSION } from '../../../../src/cli/trial-chain/anvil-program.ts';
import { freePort } from '../../../../src/cli/trial-chain/chain-process.ts';
import { type FakeIo, fakeIo } from '../fake-io.ts';

const ADDRESS = `0x${'ab'.repeat(20)}`;
let folder: string;
let io: FakeIo;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'trial-chain-'));
  io = fakeIo({ folder, env: { MURMURATION_CACHE: join(folder, 'cache'), PATH: `${folder}:${process.env.PATH}` } });
});
afterEach(() => rmSync(folder, { recursive: true }));

const npmThat = (does: string) => writeFileSync(join(folder, 'npm'), `#!/bin/sh\n${does}\n`, { mode: 0o755 });
const fund = (account: string, amount = '1') => chainFund([account], { name: 'one', amount }, io);

describe('Anvil from npm', () => {
  it('is the one that tests the contracts', () => {
    const { packages } = JSON.parse(readFileSync('contracts/package-lock.json', 'utf8'));
    for (const [platform, integrity] of Object.entries(ANVIL_PACKAGES)) {
      const locked = packages[`node_modules/@foundry-rs/anvil-${platform}`];
      expect(locked).toMatchObject({ version: ANVIL_VERSION, integrity });
    }
  });

  it('is refused and deleted if it has another checksum', async () => {
    npmThat('echo other > anvil.tgz');
    await expect(chainStart({ name: 'one' }, io)).rejects.toThrow('does not have the expected checksum');
    expect(readdirSync(join(folder, 'cache'), { recursive: true })).toHaveLength(1);
  });

  it('fails with the words of npm', async () => {
    npmThat('echo "npm error code ENOTFOUND" >&2; exit 1');
    await expect(chainStart({ name: 'one' }, io)).rejects.toThrow(/npm could not fetch .*\n.*ENOTFOUND/);
  });
});

describe('a trial chain', () => {
  it('does not take a port that is in use', async () => {
    const [port, server] = [await freePort(0), createServer()];
    await new Promise<void>((done) => server.listen(port, '127.0.0.1', done));
    await expect(freePort(port)).rejects.toThrow(`Port ${port}`);
    server.close();
  });

  it('cannot have a name that leaves the cache folder', async () => {
    await expect(chainStop({ name: 'a/../..' }, io)).rejects.toThrow('not a valid cluster name');
  });

  it('gives nothing while it is not running', async () => {
    await expect(fund(ADDRESS)).rejects.toThrow('is not running');
  });

  it('refuses what is no account or no amount, and does not repeat a private key', async () => {
    writeFileSync(join(folder, 'other.json'), '{}');
    await expect(fund('other.json')).rejects.toThrow('is no keystore');
    await expect(fund('0x12')).rejects.toThrow('is no address');
    await expect(fund('cd'.repeat(32))).rejects.toThrow(/^An account is too long for an address\.$/);
    await expect(fund(ADDRESS, '-1')).rejects.toThrow('no number of tokens');
  });
});
