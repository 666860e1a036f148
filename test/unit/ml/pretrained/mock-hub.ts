import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';

const PAGE_SIZE = 3;

export interface MockRepository {
  readonly folder: string;
  readonly license?: string;
  /** Makes the repository gated: its files need this token. */
  readonly token?: string;
  /** Its files do not change, so they are read and hashed only once. */
  readonly isFixed?: boolean;
}

/** How the hub misbehaves. Those about bytes apply to safetensors files. */
export interface HubFaults {
  /** Every request gets this status. */
  status?: number;
  ignoresRange?: boolean;
  /** The last byte is wrong. */
  corrupts?: boolean;
  /** Sends more than the file has. */
  appends?: boolean;
  /** Each answer breaks off after this many bytes. */
  cutsAfter?: number;
  /** Each answer stays open and silent after this many bytes. */
  stallsAfter?: number;
}

/**
 * Serves folders on loopback as the hub of Hugging Face does: revisions, lists of files in pages, and files by commit. Weights are
 * redirected to a second origin, like the hub's CDN.
 */
export class MockHub implements AsyncDisposable {
  faults: HubFaults = {};
  /** Bytes of safetensors files that were sent, without the requests for only their headers. */
  weightBytes = 0;
  readonly requests: { url: string; origin: 'hub' | 'cdn'; authorization?: string | undefined }[] = [];
  readonly #repositories: Readonly<Record<string, MockRepository>>;
  readonly #hub = createServer((request, response) => this.#answer('hub', request, response));
  readonly #cdn = createServer((request, response) => this.#answer('cdn', request, response));
  readonly #fixed = new Map<string, ReturnType<typeof entriesOf>>();
  readonly #fixedWeights = new Map<string, Buffer>();
  /** For `architecture.pretrained.endpoint`. */
  url = '';

  private constructor(repositories: Readonly<Record<string, MockRepository>>) {
    this.#repositories = repositories;
  }

  /** @param repositories by name, such as `test/bert` or `datasets/test/rows`; a text is a folder */
  static async start(repositories: Readonly<Record<string, MockRepository | string>>): Promise<MockHub> {
    const entries = Object.entries(repositories).map(([name, one]) => [
      name,
      typeof one === 'string' ? { folder: one } : one,
    ]);
    const hub = new MockHub(Object.fromEntries(entries));
    for (const server of [hub.#hub, hub.#cdn]) await once(server.listen(0, '127.0.0.1'), 'listening');
    hub.url = urlOf(hub.#hub);
    return hub;
  }

  /** Those of the hub and of its CDN, for `accepts.hosts`. */
  get hosts(): readonly string[] {
    return [this.#hub, this.#cdn].map((server) => new URL(urlOf(server)).host);
  }

  /** The commit of `main`. It changes with the files. */
  commit(repository: string): string {
    return hash('sha1', JSON.stringify(this.#entriesOf(this.#repositories[repository]!)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of [this.#hub, this.#cdn]) {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  }

  #entriesOf({ folder, isFixed }: MockRepository): ReturnType<typeof entriesOf> {
    const entries = this.#fixed.get(folder) ?? entriesOf(folder);
    if (isFixed) this.#fixed.set(folder, entries);
    return entries;
  }

  #answer(origin: 'hub' | 'cdn', request: IncomingMessage, response: ServerResponse): unknown {
    const { authorization } = request.headers;
    this.requests.push({ url: request.url!, origin, authorization });
    const json = (status: number, body: unknown, headers = {}) =>
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
    const refuse = (status: number, code: string) => json(status, { error: code }, { 'x-error-code': code });
    if (this.faults.status !== undefined) return refuse(this.faults.status, 'Fault');
    const url = new URL(request.url!, this.url);
    const route = /^(?:\/api(?:\/models)?)?\/(.+?)\/(revision|tree|resolve)\/([^/]+)\/?(.*)$/.exec(url.pathname);
    const [, name = '', kind, revision, encoded = ''] = route ?? [];
    const file = decodeURIComponent(encoded);
    const repository = this.#repositories[name];
    if (repository === undefined) return refuse(authorization === undefined ? 401 : 404, 'RepoNotFound');
    const { folder, license = 'apache-2.0', token } = repository;
    const sha = this.commit(name);
    if (revision !== 'main' && revision !== sha) return refuse(404, 'RevisionNotFound');
    if (kind === 'revision') return json(200, { id: name, sha, gated: token ? 'auto' : false, cardData: { license } });
    const entries = this.#entriesOf(repository);
    if (kind === 'tree') {
      const isRecursive = url.searchParams.get('recursive') === 'true';
      const prefix = file && `${file}/`;
      const listed = entries.filter(
        (entry) => entry.path.startsWith(prefix) && (isRecursive || !entry.path.includes('/', prefix.length)),
      );
      if (file !== '' && listed.length === 0) return refuse(404, 'EntryNotFound');
      const end = Number(url.searchParams.get('cursor') ?? 0) + PAGE_SIZE;
      url.searchParams.set('cursor', String(end));
      return json(200, listed.slice(end - PAGE_SIZE, end), end < listed.length ? { link: `<${url}>; rel="next"` } : {});
    }
    if (origin === 'hub' && token !== undefined && authorization !== `Bearer ${token}`)
      return refuse(authorization === undefined ? 401 : 403, 'GatedRepo');
    if (!entries.some((entry) => entry.path === file)) return refuse(404, 'EntryNotFound');
    const source = path.join(folder, file);
    if (!file.endsWith('.safetensors')) return response.end(readFileSync(source));
    if (origin === 'hub') return response.writeHead(302, { location: `${urlOf(this.#cdn)}${url.pathname}` }).end();
    const content = this.#fixedWeights.get(source) ?? readFileSync(source);
    if (repository.isFixed) this.#fixedWeights.set(source, content);
    return this.#sendWeights(this.faults.corrupts ? Buffer.from(content) : content, request, response);
  }

  #sendWeights(content: Buffer, request: IncomingMessage, response: ServerResponse): void {
    const { ignoresRange, corrupts, appends, cutsAfter, stallsAfter } = this.faults;
    const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(ignoresRange ? '' : (request.headers.range ?? '')) ?? [];
    const [from, to] = [Number(first ?? 0), last ? Number(last) + 1 : content.length];
    if (corrupts) content[content.length - 1]! ^= 1;
    const body =
      appends && !last ? Buffer.concat([content.subarray(from), Buffer.alloc(100)]) : content.subarray(from, to);
    const range = first === undefined ? {} : { 'content-range': `bytes ${from}-${to - 1}/${content.length}` };
    response.writeHead(first === undefined ? 200 : 206, { 'content-length': body.length, ...range });
    // The length of the header, or the header.
    if (last && (to <= 8 || (from === 8 && to === 8 + content.readUInt32LE()))) return void response.end(body);
    const sent = body.subarray(0, cutsAfter ?? stallsAfter);
    this.weightBytes += sent.length;
    if (sent.length === body.length) response.end(sent);
    else response.write(sent, () => cutsAfter !== undefined && response.socket?.end());
  }
}

const urlOf = (server: Server): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

const hash = (algorithm: string, ...parts: readonly (string | Buffer)[]): string =>
  parts.reduce((sum, part) => sum.update(part), createHash(algorithm)).digest('hex');

function entriesOf(folder: string) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .map((entry) => {
      const file = path.join(entry.parentPath, entry.name);
      const name = path.relative(folder, file);
      if (entry.isDirectory()) return { type: 'directory', oid: '0'.repeat(40), size: 0, path: name };
      const content = readFileSync(file);
      const size = content.length;
      const lfs = name.endsWith('.safetensors')
        ? { lfs: { oid: hash('sha256', content), size, pointerSize: 133 } }
        : {};
      return { type: 'file', oid: hash('sha1', `blob ${size}\0`, content), size, ...lfs, path: name };
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}
