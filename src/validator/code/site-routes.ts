/** The routes to site-files.ts: those on which the code writes and reads, and those on which `murmur` reads through a forwarded port. */
import { createReadStream } from 'node:fs';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { isOutputPath } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { refuse } from '../json-server.ts';
import { type Incoming, type KeptFile, MAX_OUTPUT_PATH_BYTES, type SiteFiles } from './site-files.ts';

const BYTES = 'application/octet-stream';
const MAX_LOG_PART_BYTES = 2 * 1024 * 1024;
const BAD_PATH = `The path must be relative, without .. and backslashes, and have at most ${MAX_OUTPUT_PATH_BYTES} bytes.`;

export interface CallerOfFiles {
  readonly files: SiteFiles;
  /** Names the code and its settings. Other code must not get this state. */
  readonly run: string;
  /** Whether another process has taken the place of this one. */
  readonly isDismissed: (session: string) => boolean;
}

type Handler<Found> = (found: Found, request: FastifyRequest, reply: FastifyReply) => Promise<unknown>;

export function serveSiteFiles(
  http: FastifyInstance,
  identify: (request: FastifyRequest) => CallerOfFiles | undefined,
): void {
  const route = (method: 'GET' | 'PUT' | 'POST' | 'DELETE', name: string, handler: Handler<CallerOfFiles>): void => {
    http.route({
      ...{ method, url: `/v1/${name}` },
      async handler(request, reply) {
        const caller = identify(request);
        if (caller === undefined) return refuse(reply, 404, 'This validator keeps no files for the Model.');
        if (method !== 'GET' && request.headers['transfer-encoding'] !== undefined)
          return refuse(reply, 411, 'The request must have the header Content-Length.');
        // The last lines of a process that was told to stop still belong to the log.
        if (method !== 'GET' && name !== 'log' && caller.isDismissed(String(request.headers['murmuration-session'])))
          return refuse(reply, 409, 'Another process has taken the place of this one.');
        // Code repeats a request that gets a status of 500 or more, but for this one.
        return handler(caller, request, reply).catch((error: unknown) => refuse(reply, 507, errorMessage(error)));
      },
    });
  };
  const done = (reply: FastifyReply) => reply.code(204).send();

  route('PUT', 'state', async ({ files, run }, request, reply) => {
    const round = roundIn(request, 'round');
    if (round === undefined) return refuse(reply, 400, 'Give the number of the round, as in /v1/state?round=3.');
    await files.putState(run, round, bodyOf(request));
    return done(reply);
  });
  route('GET', 'state', async ({ files, run }, request, reply) =>
    sendFile(reply, await files.state(run, roundIn(request, 'before'))),
  );
  route('GET', 'outputs', async ({ files }) => ({ files: await files.outputs() }));
  route('GET', 'output', ({ files }, request, reply) => sendOutput(files, request, reply));
  route('PUT', 'output', async ({ files }, request, reply) => {
    const path = pathIn(request);
    if (path === undefined) return refuse(reply, 400, BAD_PATH);
    await files.putOutput(path, bodyOf(request));
    return done(reply);
  });
  route('DELETE', 'output', async ({ files }, request, reply) => {
    const path = pathIn(request);
    if (path !== undefined) await files.deleteOutput(path);
    return done(reply);
  });
  route('POST', 'log', async ({ files }, request, reply) => {
    const { bytes, parts } = bodyOf(request);
    if (bytes > MAX_LOG_PART_BYTES) return refuse(reply, 413, `Send at most ${MAX_LOG_PART_BYTES} bytes at a time.`);
    await files.appendLog(Buffer.concat(await Array.fromAsync(parts)));
    return done(reply);
  });
}

/** For the port that listens on loopback only. No route gives out the state. @param filesOf by the uid of a Model */
export function offerSiteFiles(http: FastifyInstance, filesOf: (uid: string) => SiteFiles | undefined): void {
  const route = (name: string, handler: Handler<SiteFiles>): void => {
    http.get<{ Params: { uid: string } }>(`/code/:uid/${name}`, (request, reply) => {
      const files = filesOf(request.params.uid);
      return files === undefined
        ? refuse(reply, 404, 'There is no such Model with code.')
        : handler(files, request, reply);
    });
  };
  route('outputs', async (files) => ({ files: await files.outputs() }));
  route('output', sendOutput);
  route('log', async (files, _, reply) => reply.type(BYTES).send(await files.log()));
}

async function sendOutput(files: SiteFiles, request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
  const path = pathIn(request);
  return path === undefined ? refuse(reply, 400, BAD_PATH) : sendFile(reply, await files.output(path));
}

const sendFile = (reply: FastifyReply, kept: KeptFile | undefined): FastifyReply =>
  kept === undefined
    ? refuse(reply, 404, 'There is no such file.')
    : reply.type(BYTES).header('content-length', kept.bytes).send(createReadStream(kept.file));

const bodyOf = ({ headers, raw }: FastifyRequest): Incoming => ({
  bytes: Number(headers['content-length'] ?? 0),
  parts: raw,
});

const textIn = ({ query }: FastifyRequest, name: string): string => {
  const value = (query as Record<string, unknown>)[name];
  return typeof value === 'string' ? value : '';
};

const roundIn = (request: FastifyRequest, name: string): number | undefined =>
  /^\d{1,9}$/.test(textIn(request, name)) ? Number(textIn(request, name)) : undefined;

function pathIn(request: FastifyRequest): string | undefined {
  const path = textIn(request, 'path');
  return isOutputPath(path) && Buffer.byteLength(path) <= MAX_OUTPUT_PATH_BYTES ? path : undefined;
}
