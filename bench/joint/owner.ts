/**
 * The machine of one owner: runs `murmur` for the benchmark, asks its validator for predictions, and is the load balancer in front of its
 * seat. It is the first process of a PID namespace, so its cluster ends with it. It ends when the benchmark does.
 */
import { execFile } from 'node:child_process';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { KubeConfig } from '@kubernetes/client-node';
import { errorMessage } from '../../src/lib/base/index.ts';
import { Client } from '../../src/lib/kube/index.ts';

/** Node ports, which an embedded cluster opens on loopback only. */
export const NODE_PORTS = { seat: 30401, http: 30080 } as const;
const MAIN = join(import.meta.dirname, '../../src/cli/main.ts');

export type Command =
  | { readonly do: 'murmur'; readonly words: readonly string[] }
  | { readonly do: 'ask'; readonly path: string; readonly body?: object }
  | { readonly do: 'leave' };

/** An answer has no body if the validator has refused or was not reached. */
export type Event = { readonly event: 'done' } | { readonly event: 'answer'; readonly body?: unknown };

async function obey(command: Command): Promise<Event> {
  if (command.do === 'leave') process.exit(0);
  if (command.do === 'murmur') {
    await promisify(execFile)(process.execPath, [MAIN, ...command.words]);
    return { event: 'done' };
  }
  if (command.body === undefined) return { event: 'answer', body: await askAsOwner(command.path) };
  const request = { method: 'POST', body: JSON.stringify(command.body) };
  const response = await fetch(`http://127.0.0.1:${NODE_PORTS.http}${command.path}`, request).catch(() => undefined);
  const body: unknown = await response?.json();
  return { event: 'answer', body: response?.ok ? body : undefined };
}

/** The node port gives only predictions. */
async function askAsOwner(path: string): Promise<unknown> {
  const config = new KubeConfig();
  config.loadFromDefault();
  const client = Client.from(config, { attempts: 1 });
  const answer = await client.raw(`/api/v1/namespaces/default/pods/flock-0:8080/proxy${path}`).catch(() => undefined);
  await client.close();
  return answer;
}

function expose(host: string): void {
  const options = { allowHalfOpen: true, noDelay: true };
  createServer(options, (outside) => {
    const inside = connect({ ...options, host: '127.0.0.1', port: NODE_PORTS.seat });
    outside.on('error', () => inside.destroy()).pipe(inside);
    inside.on('error', () => outside.destroy()).pipe(outside);
  }).listen(NODE_PORTS.seat, host);
}

if (import.meta.main) {
  const [address] = process.argv.slice(2);
  if (address !== undefined) expose(address);
  process.once('disconnect', () => process.exit(0));
  process.on('message', async (command: Command) => {
    process.send?.(await obey(command).catch((error) => ({ event: 'failed', why: errorMessage(error) })));
  });
}
