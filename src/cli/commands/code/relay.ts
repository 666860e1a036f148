/** Runs the user's program in a pod of the embedded cluster, where only Node can resolve the names of Services. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { constants } from 'node:os';
import { delimiter, dirname, isAbsolute } from 'node:path';
import { CODE_VARIABLES } from '../../../api/pod-layout.ts';
import { failed, reasonOf } from '../../../client/errors.ts';
import { ChildFailed } from '../../errors.ts';
import type { Io } from '../../io.ts';
import { Interrupted } from '../../stop-signal.ts';
import { validatorUrl } from './access.ts';

/** Runs a command, which reaches its validator through a port of 127.0.0.1. @throws ChildFailed with its exit code */
export async function relay(command: readonly string[], io: Io): Promise<void> {
  const validator = validatorUrl(io.env);
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    forward(socket, validator);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const exitCode = await runChild(command, { ...io.env, [CODE_VARIABLES.url]: `http://127.0.0.1:${port}` }, io);
    if (exitCode !== 0) throw new ChildFailed(exitCode);
  } finally {
    server.close();
    for (const socket of sockets) socket.destroy();
  }
}

/** If the validator cannot be reached, the program sees a closed connection, and tries again as the protocol says. */
function forward(program: Socket, { hostname, port }: URL): void {
  const validator = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80), noDelay: true });
  program.pipe(validator).pipe(program);
  validator.on('error', () => program.destroy());
  program.on('error', () => validator.destroy());
  program.on('close', () => validator.destroy());
}

/**
 * The child stays in this process group, which the kubelet kills when the container ends. That also ends the child's own children,
 * and the child if this process is killed.
 * @returns its exit code, or 128 plus the number of the signal that ended it
 */
async function runChild(
  [program = '', ...args]: readonly string[],
  env: Io['env'],
  { folder, signal }: Pick<Io, 'folder' | 'signal'>,
): Promise<number> {
  signal.throwIfAborted();
  // As in an activated virtual environment, `python` and `torchrun` are then those beside the interpreter.
  const path = [isAbsolute(program) ? dirname(program) : [], env.PATH ?? []].flat().join(delimiter);
  const child = spawn(program, args, { cwd: folder, env: { ...env, PATH: path }, stdio: 'inherit' });
  const passOn = (): void => void child.kill(signal.reason instanceof Interrupted ? signal.reason.by : 'SIGTERM');
  // A second signal ends this process at once.
  const kill = (): void => void child.kill('SIGKILL');
  signal.addEventListener('abort', passOn);
  process.once('exit', kill);
  try {
    const [code, by] = (await once(child, 'exit')) as [number, null] | [null, NodeJS.Signals];
    return by === null ? code : 128 + constants.signals[by];
  } catch (error) {
    throw failed(
      `Could not start ${program}: ${reasonOf(error)}.`,
      'If its environment was moved or deleted, activate one that exists, and run murmur train again.',
    );
  } finally {
    signal.removeEventListener('abort', passOn);
    process.off('exit', kill);
  }
}
