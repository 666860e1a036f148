/** Calls the routes of ways-out.ts on the servers of a test. */
import { type RequestOptions, request } from 'node:http';
import { REQUESTED } from './markers.ts';
import type { Routes } from './ways-out.ts';

/** The pods of an embedded cluster take only 127.0.0.1 for a port forward. */
export const STRANGER = { localAddress: '127.0.0.2' } as const;

export interface Answer {
  /** 0 if the server has closed the connection. */
  readonly status: number;
  readonly bytes: Buffer;
}

/** Of a stream of events, it takes those up to the first state. */
export function ask(options: RequestOptions, body?: object): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const headers = { accept: 'application/vnd.ipld.raw, */*', ...(body && { 'content-type': 'application/json' }) };
    const asked = request({ ...options, headers, agent: false }, (response) => {
      const pieces: Buffer[] = [];
      response.on('data', (piece: Buffer) => {
        pieces.push(piece);
        if (/^event: state\ndata: .*\n/m.test(Buffer.concat(pieces).toString())) response.destroy();
      });
      response.on('close', () => resolve({ status: response.statusCode ?? 0, bytes: Buffer.concat(pieces) }));
    });
    asked.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'ECONNRESET' ? resolve({ status: 0, bytes: Buffer.alloc(0) }) : reject(error),
    );
    asked.end(body && JSON.stringify(body));
  });
}

export interface Door {
  readonly name: string;
  readonly address: (path: string) => RequestOptions;
  /** What a stranger has in place of the owner's address and parameters. Absent: the server has no port. */
  readonly stranger?: { readonly localAddress?: string; readonly parameters?: Readonly<Record<string, string>> };
  readonly parameters?: Readonly<Record<string, string>>;
}

export interface Knocked extends Answer {
  readonly what: string;
  /** Whether a stranger has asked for what only the owner may get. */
  readonly mustBeRefused: boolean;
}

/** It has a marker for each kind of route. An answer may repeat that to its sender, and nothing else may. */
const BODY = {
  instances: [{ age: REQUESTED }],
  input: { instances: [{ age: REQUESTED }] },
  ...{ prompt: REQUESTED, token: REQUESTED, messages: [{ role: 'user', content: REQUESTED }] },
};

export async function knockAt(
  { name, address, stranger, parameters = {} }: Door,
  routes: Routes,
): Promise<readonly Knocked[]> {
  const askers = [{ who: 'the owner' }, ...(stranger ? [{ who: 'a stranger', ...stranger }] : [])];
  const knocked: Knocked[] = [];
  for (const [route, audience] of Object.entries(routes)) {
    const [, method, pattern = ''] = /^(\w+)\S* (.*)$/.exec(route) ?? [];
    for (const { who, localAddress, parameters: own } of askers as readonly (Door['stranger'] & { who: string })[]) {
      const path = pattern.replace(/:(\w+)/g, (_, key: string) => {
        const isVersioned = key === 'call' && pattern.includes('/versions/');
        const value = { ...parameters, ...own }[isVersioned ? 'versionCall' : key];
        if (value === undefined) throw new Error(`Give ${name} a value for :${key} of ${route}.`);
        return value;
      });
      const body = method === 'POST' || method === 'PUT' ? { ...BODY, model: parameters.name } : undefined;
      const { status, bytes } = await ask({ ...address(path), path, method, localAddress }, body);
      knocked.push({
        what: `${route} of ${name}, for ${who}`,
        status,
        bytes: body ? Buffer.from(bytes.toString('latin1').replaceAll(REQUESTED, ''), 'latin1') : bytes,
        mustBeRefused: audience === 'owner' && who !== 'the owner',
      });
    }
  }
  return knocked;
}
