/** A signer in a process of its own, with the arguments, variables and charter that it has in a pod. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { SIGNER_VARIABLES } from '../../../src/api/pod-layout.ts';
import { ownImage, ownImageEnv } from '../../../src/cli/cluster/own-image.ts';
import { podProgram } from '../../../src/cli/cluster/pod-program.ts';
import { encodeSignedCharter, generateIdentity, signCharter } from '../../../src/network/membership/index.ts';
import { generateStakeKey, publicKeyOf, SignerClient } from '../../../src/network/trust/index.ts';

const network = 'test/default';
const version = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy';

/** The script `murmur` of the image, with the bundle of this checkout. */
export async function imageCommand(): Promise<readonly string[]> {
  const main = (await podProgram(ownImage(), { env: {}, now: Date.now })).at(-1);
  const script = await readFile(new URL('../../../tools/image/murmur.sh', import.meta.url), 'utf8');
  return ['/bin/sh', '-c', script.replace('/app/bundle/main.js', `'${main}'`), 'murmur'];
}

/** Writes the files of a pod, and returns its variables. */
async function mount(folder: string, secret: Uint8Array): Promise<NodeJS.ProcessEnv> {
  const [authority, { peerId }] = [await generateIdentity(), await generateIdentity()];
  const member = { peerId, name: 'v', stakeKey: publicKeyOf(secret), weight: 1, notAfter: 0, addresses: [] };
  const members = [{ ...member, role: 'validator' as const }];
  const charter = { network, seq: 1, issuedAt: 1, models: [], placements: [], members };
  await writeFile(join(folder, 'charter'), encodeSignedCharter(await signCharter(charter, authority.key)));
  await writeFile(join(folder, 'key'), secret);
  return {
    ...ownImageEnv({}),
    NODE_COMPILE_CACHE: undefined,
    PATH: dirname(process.execPath),
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    [SIGNER_VARIABLES.charter]: join(folder, 'charter'),
    [SIGNER_VARIABLES.authority]: authority.peerId,
    [SIGNER_VARIABLES.network]: network,
  };
}

/** Resolves when the signer is ready to sign. */
export async function startSignerProcess([program = '', ...words]: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'signer-'));
  const [socket, secret] = [join(folder, 'socket'), generateStakeKey()];
  const flags = ['--key', join(folder, 'key'), '--socket', socket, '--state-dir', folder];
  const child = spawn(program, [...words, 'signer', ...flags], {
    env: { ...(await mount(folder, secret)), ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  let output = '';
  await new Promise<void>((resolve, reject) => {
    closed.then(() => reject(new Error(`the signer has ended: ${output}`)), reject);
    child.stdout.on('data', (text) => {
      output += text;
      if (output.includes('ready to sign')) resolve();
    });
  });
  const client = new SignerClient({ socket, timeoutMs: 60_000 });
  const vote = { v: 2, network, model: 'digits', version, set: 'd'.repeat(64), voter: publicKeyOf(secret) } as const;
  return {
    pid: child.pid,
    /** Rejects unless the signer answers with a valid signature. */
    vote: (age: number) => client.sign({ ...vote, age }),
    /** Returns all that the signer has printed. */
    async stop(): Promise<string> {
      await client.close();
      child.kill();
      await closed;
      await rm(folder, { recursive: true, force: true });
      return output;
    },
  };
}
