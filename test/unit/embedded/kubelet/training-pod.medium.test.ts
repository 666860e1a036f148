import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { CODE_FILES, CODE_VARIABLES, PORTS } from '../../../../src/api/pod-layout.ts';
import { packCode } from '../../../../src/client/code/index.ts';
import { startTimeOf } from '../../../../src/embedded/kubelet/system-process.ts';
import type { Pod } from '../../../../src/embedded/pod.ts';
import { patient } from '../../../time-limits.ts';
import { folderWith } from '../../client/code/folder.ts';
import { image, startCluster, type TestCluster } from './cluster.ts';

const main = fileURLToPath(new URL('../../../../src/cli/main.ts', import.meta.url));

/** Runs `murmur`, or with the argument `validator` a server that first refuses the token, and then lacks the upload. */
const program = `import { createServer } from 'node:http';
  const refusals = [401, 503];
  if (process.argv[2] !== 'validator') await import(${JSON.stringify(main)});
  else createServer((request, response) => {
    if (request.headers.authorization !== 'Bearer secret') return response.writeHead(403).end();
    if (request.url !== '/v1/code') return request.pipe(response);
    response.writeHead(refusals.shift() ?? 200).end(Buffer.from(process.argv[3], 'base64'));
  }).listen(${PORTS.code}, '0.0.0.0');`;

/** Stands for the user's Python: it is started without the module that resolves Services. */
const script = `import { spawn } from 'node:child_process';
  import { existsSync, readFileSync } from 'node:fs';
  const { env } = process;
  const response = await fetch(env.MURMURATION_URL + '/v1/next', {
    method: 'POST',
    headers: { authorization: 'Bearer ' + readFileSync(env.MURMURATION_TOKEN_FILE, 'utf8') },
    body: new Uint8Array(3e6),
  });
  const child = spawn('sleep', ['60']);
  process.on('SIGTERM', () => process.exit(7));
  console.log(JSON.stringify({
    echoed: (await response.arrayBuffer()).byteLength,
    hasPackage: existsSync(env.PYTHONPATH + '/murmuration/__init__.py'),
    home: env.HOME, cache: env.HF_HOME, threads: env.OMP_NUM_THREADS, nodeEnv: env.NODE_ENV ?? null,
    pids: [process.pid, child.pid],
  }));`;

describe.each([
  ['own', 'SIGTERM', 7],
  ['mapped', 'SIGKILL', 137],
] as const)('a training pod with %s ports', (ports, signal, exitCode) => {
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  it(`runs its upload with a program of the user, and leaves no process after ${signal} to the relay`, async () => {
    const folder = folderWith({ 'program.mjs': program, 'app/train.mjs': script });
    // An interpreter in the machine's temporary folder.
    symlinkSync(process.execPath, join(folder, 'interpreter'));
    cluster = await startCluster({
      ports,
      env: { PATH: process.env.PATH, HOME: folder, HF_HOME: '/cache', OMP_NUM_THREADS: '3' },
      program: {
        name: 'murmur',
        command: [process.execPath, join(folder, 'program.mjs')],
        env: { NODE_ENV: 'production' },
        images: (name) => name === image,
        launcher: ['code', 'relay'],
      },
    });
    const archive = Buffer.from((await packCode(join(folder, 'app'))).bytes).toString('base64');
    cluster.create('secrets', 'token', { stringData: { token: 'secret' } });
    cluster.create('services', 'flock-0', { spec: { selector: { app: 'flock-0' }, ports: [{ port: PORTS.code }] } });
    cluster.run('flock-0', { containers: [{ name: 'validator', image, args: ['validator', archive] }] });
    const env = [
      { name: CODE_VARIABLES.url, value: `http://flock-0.default.svc:${PORTS.code}` },
      { name: CODE_VARIABLES.tokenFile, value: CODE_FILES.token },
    ];
    const volumeMounts = [
      { name: 'files', mountPath: CODE_FILES.folder },
      { name: 'token', mountPath: '/keys/code' },
      { name: 'tmp', mountPath: '/tmp' },
    ];
    cluster.run('training', {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      volumes: [
        { name: 'files', emptyDir: {} },
        { name: 'tmp', emptyDir: {} },
        { name: 'token', secret: { secretName: 'token' } },
      ],
      initContainers: [
        {
          name: 'prepare',
          image,
          args: ['code', 'prepare', '--into', CODE_FILES.folder, '--upload'],
          env,
          volumeMounts,
        },
      ],
      containers: [
        {
          name: 'code',
          image: 'local',
          command: ['murmur', 'code', 'relay', '--', join(folder, 'interpreter'), 'train.mjs', '--debug', '-n'],
          workingDir: CODE_FILES.upload,
          env: [...env, { name: 'PYTHONPATH', value: CODE_FILES.python }, { name: 'HOME', value: '/tmp' }],
          volumeMounts,
        },
      ],
    });
    const hasPhase =
      (...phases: string[]) =>
      (pod: Pod | undefined) =>
        phases.includes(pod?.status?.phase ?? '');
    const { status } = await cluster.until('training', hasPhase('Running', 'Failed'));
    expect(await cluster.logs('training', { container: 'prepare' })).toMatch(
      /know the token.*status 503.*Unpacked 1 file/s,
    );
    const wait = { timeout: patient(20_000) };
    const { pids, ...seen } = await vi.waitFor(async () => JSON.parse(await cluster.logs('training')), wait);
    expect(seen).toEqual({ echoed: 3e6, hasPackage: true, home: folder, cache: '/cache', threads: '3', nodeEnv: null });

    process.kill(Number(status?.containerStatuses?.[0]?.containerID?.replace('embedded://', '')), signal);
    const ended = await cluster.until('training', hasPhase('Failed', 'Succeeded'));
    expect(ended.status?.containerStatuses?.[0]?.state.terminated?.exitCode).toBe(exitCode);
    await vi.waitFor(() => expect(pids.map(startTimeOf)).toEqual([undefined, undefined]), wait);
  });
});
