/** Runs one probe: a command, an HTTP request or a TCP connection. */

import { request } from 'node:http';
import { request as requestSecurely } from 'node:https';
import { connect } from 'node:net';
import { errorMessage } from '../../../lib/base/index.ts';
import type { Container, Probe } from '../../pod.ts';
import type { Endpoint } from '../network/files.ts';
import type { Command, OnOutput, RunningProcess } from './process.ts';

/** The failure message of a probe, undefined for success. */
export type ProbeFailure = string | undefined;

export interface ProbeTarget {
  readonly container: Container;
  /** Address of the pod. */
  readonly host: string;
  /** Returns the real address of a pod's port. */
  readonly locate: (at: Endpoint) => Endpoint;
  /** Converts a command of the pod spec to the one to run. */
  readonly prepare: (command: readonly string[]) => Command;
  readonly start: (command: Command, onOutput: OnOutput) => Promise<RunningProcess>;
}

const MAX_OUTPUT = 1024;

export async function probe(wanted: Probe, target: ProbeTarget, signal: AbortSignal): Promise<ProbeFailure> {
  const { exec, httpGet, tcpSocket, grpc, timeoutSeconds = 1 } = wanted;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(timeoutSeconds * 1000)]);
  if (exec !== undefined) return execProbe(exec.command ?? [], target, timeoutSeconds, limit);
  if (httpGet !== undefined) return httpProbe(httpGet, target, limit);
  // gRPC probes only check the connection, not the health service.
  const port = tcpSocket?.port ?? grpc?.port;
  return port === undefined
    ? undefined
    : tcpProbe({ host: target.host, port: numberOf(port, target.container) }, target, limit);
}

const numberOf = (port: string | number, { ports = [] }: Container): number =>
  typeof port === 'number' ? port : (ports.find(({ name }) => name === port)?.containerPort ?? Number(port));

async function execProbe(
  command: readonly string[],
  target: ProbeTarget,
  seconds: number,
  limit: AbortSignal,
): Promise<ProbeFailure> {
  let output = '';
  try {
    const running = await target.start(target.prepare(command), (_stream, bytes) => {
      if (output.length < MAX_OUTPUT) output += bytes.toString('utf8');
    });
    const kill = (): void => running.kill('SIGKILL');
    if (limit.aborted) kill();
    limit.addEventListener('abort', kill, { once: true });
    const { exitCode } = await running.ended;
    limit.removeEventListener('abort', kill);
    if (limit.aborted) return `command timed out: "${command.join(' ')}" timed out after ${seconds}s`;
    return exitCode === 0 ? undefined : output.slice(0, MAX_OUTPUT);
  } catch (error) {
    return `exec: "${command[0] ?? ''}": ${errorMessage(error)}`;
  }
}

function httpProbe(
  { path = '/', port, scheme, httpHeaders = [] }: NonNullable<Probe['httpGet']>,
  target: ProbeTarget,
  limit: AbortSignal,
): Promise<ProbeFailure> {
  const at = { host: target.host, port: numberOf(port, target.container) };
  const isSecure = scheme === 'HTTPS';
  const url = `${isSecure ? 'https' : 'http'}://${at.host}:${at.port}${path.startsWith('/') ? '' : '/'}${path}`;
  const headers = Object.fromEntries(httpHeaders.map(({ name, value }) => [name, value]));
  return new Promise((resolve) => {
    const outgoing = (isSecure ? requestSecurely : request)(
      {
        ...target.locate(at),
        path: path.startsWith('/') ? path : `/${path}`,
        agent: false,
        headers: { host: `${at.host}:${at.port}`, 'user-agent': 'kube-probe/1.33', accept: '*/*', ...headers },
        signal: limit,
        rejectUnauthorized: false,
      },
      (response) => {
        response.resume();
        const { statusCode = 0 } = response;
        resolve(statusCode >= 200 && statusCode < 400 ? undefined : `HTTP probe failed with statuscode: ${statusCode}`);
      },
    );
    outgoing.on('error', (error) => resolve(`Get "${url}": ${dialErrorText(error, at, limit)}`));
    outgoing.end();
  });
}

function tcpProbe(at: Endpoint, target: ProbeTarget, limit: AbortSignal): Promise<ProbeFailure> {
  return new Promise((resolve) => {
    const socket = connect({ ...target.locate(at), signal: limit });
    socket.once('connect', () => {
      socket.destroy();
      resolve(undefined);
    });
    socket.once('error', (error) => resolve(dialErrorText(error, at, limit)));
  });
}

/** The error message as Go's net package writes it. */
export function dialErrorText(error: Error, { host, port }: Endpoint, limit?: AbortSignal): string {
  const { code } = error as NodeJS.ErrnoException;
  if (limit?.aborted === true) return 'context deadline exceeded';
  if (code === 'ECONNREFUSED') return `dial tcp ${host}:${port}: connect: connection refused`;
  return code === 'ECONNRESET' ? 'EOF' : error.message;
}
