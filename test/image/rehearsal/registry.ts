import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { command, eventually } from '../../e2e/cluster.ts';
import { freePort } from '../../free-port.ts';

/** Runs in the network of a node, and passes the connections to a port of its loopback on to a socket. */
const FORWARD = `
const { connect, createServer } = require('node:net');
const { pipeline } = require('node:stream');
createServer((client) => pipeline(client, connect('/door/socket'), client, () => {})).listen(Number(process.argv[1]), '127.0.0.1');`;

/** Starts an empty registry on loopback, and returns its port. It ends with `stack`. */
export async function startRegistry(stack: AsyncDisposableStack, program: string, folder: string): Promise<number> {
  const port = await freePort();
  const config = join(folder, 'registry.yaml');
  const settings = {
    version: '0.1',
    log: { level: 'error', accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: join(folder, 'registry') } },
    http: { addr: `127.0.0.1:${port}` },
  };
  await writeFile(config, JSON.stringify(settings));
  const registry = spawn(program, ['serve', config], { env: { OTEL_TRACES_EXPORTER: 'none' } });
  // It logs each question for a blob that it lacks as an error, so its words are shown only if it does not start.
  let said = '';
  registry.stderr.on('data', (chunk) => {
    said += chunk;
  });
  const ended = once(registry, 'exit');
  stack.defer(async () => {
    registry.kill();
    await ended;
  });
  const answers = async (): Promise<boolean> =>
    registry.exitCode !== null || (await fetch(`http://127.0.0.1:${port}/v2/`)).ok;
  await eventually('the registry', 60, answers);
  if (registry.exitCode !== null) throw new Error(`The registry has ended: ${said}`);
  return port;
}

/** What {@link reachFromNode} connects. */
interface Passage {
  readonly port: number;
  /** The container of a node of kind. */
  readonly node: string;
  /** An image of Docker that has Node. */
  readonly image: string;
  readonly folder: string;
}

/** Makes the registry appear at the same port of a node's loopback. So images have one name, and no port is open to a network. */
export async function reachFromNode(
  stack: AsyncDisposableStack,
  { port, node, image, folder }: Passage,
): Promise<void> {
  const door = join(folder, 'door');
  await mkdir(door);
  await chmod(door, 0o755);
  // A connection that breaks is reported by the pull that uses it.
  const server = createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => {}));
  await once(server.listen({ path: join(door, 'socket'), writableAll: true }), 'listening');
  stack.use(server);
  const options = ['--detach', '--network', `container:${node}`, '--volume', `${door}:/door`, '--entrypoint', 'node'];
  const container = (await command('docker', ['run', ...options, image, '-e', FORWARD, String(port)])).trim();
  stack.defer(async () => void (await command('docker', ['rm', '--force', container])));
  await eventually('the registry at the node', 120, () =>
    command('docker', ['exec', node, 'curl', '--fail', '--noproxy', '*', `http://127.0.0.1:${port}/v2/`]),
  );
}
