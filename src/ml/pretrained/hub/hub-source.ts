import { z } from 'zod';
import { type PinnedFile, PretrainedPin } from '../../../api/index.ts';
import { chooseFiles, type PretrainedSource } from './choose-files.ts';
import { digestMismatch, hasDigest, hashFor } from './digest.ts';
import { HubClient, type HubOptions } from './hub-client.ts';

const MAX_ANSWER_BYTES = 16 * 1024 * 1024;
/** A page has 1000 files. */
const MAX_PAGES = 50;
const MAX_PATH_LENGTH = 1024;

const info = z.object({
  sha: z.string().regex(/^[0-9a-f]{40}$/),
  cardData: z
    .object({ license: z.union([z.string(), z.array(z.string())]) })
    .optional()
    .catch(undefined),
});
const tree = z.array(
  z.object({
    type: z.string(),
    path: z.string(),
    size: z.int().min(0).default(0),
    oid: z.string().max(64),
    lfs: z.object({ oid: z.string().max(64) }).nullish(),
  }),
);

/** A repository on a hub with the API of Hugging Face. @throws PretrainedError */
export function hubSource(options: HubOptions, choose = chooseFiles): PretrainedSource {
  const { repository, revision = 'main' } = options;
  const hub = new HubClient(options);
  const fileUrl = (commit: string | undefined, path: string): URL =>
    hub.url(`${repository}/resolve/${encodeURIComponent(commit ?? revision)}/${path}`);
  return {
    name: hub.name,
    read: ({ commit }, path, from, signal, to) => hub.stream(fileUrl(commit, path), { what: path, from, to, signal }),
    async pin({ check, signal }) {
      const { sha: commit, cardData } = await revisionOf(hub, `api/models/${repository}`, revision, signal);
      const listed = await listFiles(hub, hub.url(`api/models/${repository}/tree/${commit}?recursive=true`), signal);
      // A gated repository lists its files for everybody, and refuses here.
      const content = async (path: string): Promise<Uint8Array> => {
        const bytes = await hub.bytes(fileUrl(commit, path), MAX_ANSWER_BYTES, { what: path, signal });
        const file = listed.get(path);
        if (file === undefined || !hasDigest(hashFor(file).update(bytes), file)) throw digestMismatch(path, hub.name);
        return bytes;
      };
      const size = async (path: string) => listed.get(path)?.bytes;
      const paths = await choose({ name: hub.name, size, content }, check);
      const license = [cardData?.license ?? []].flat().join(', ').slice(0, 64);
      const files = paths.map((path) => listed.get(path));
      return checked(hub, 'the hashes', PretrainedPin, { commit, ...(license === '' ? {} : { license }), files });
    },
  };
}

/** @param api path of the repository in the API of the hub */
export async function revisionOf(
  hub: HubClient,
  api: string,
  revision: string,
  signal: AbortSignal,
): Promise<z.output<typeof info>> {
  const what = `revision ${revision}`;
  const url = hub.url(`${api}/revision/${encodeURIComponent(revision)}`);
  return checked(hub, what, info, parseJson(await hub.bytes(url, MAX_ANSWER_BYTES, { what, signal })));
}

/** The files on all pages of a tree, by their paths. */
export async function listFiles(
  hub: HubClient,
  first: URL,
  signal: AbortSignal,
  what = 'the list of files',
): Promise<ReadonlyMap<string, PinnedFile>> {
  const files = new Map<string, PinnedFile>();
  const pages = [first];
  for (const page of pages) {
    if (pages.length > MAX_PAGES) throw hub.unreachable(what, `it has more than ${MAX_PAGES} pages`);
    const answer = await hub.bytes(page, MAX_ANSWER_BYTES, {
      what,
      signal,
      onHeaders: ({ link }) => {
        const next = /<([^<>]{1,4096})>; ?rel="next"/.exec(String(link))?.[1];
        // Only its cursor is used: a mirror may pass on the address of the hub behind it.
        if (next !== undefined) pages.push(new URL(URL.parse(next, first.href)?.search ?? '', first));
      },
    });
    for (const { type, path, size, oid, lfs } of checked(hub, what, tree, parseJson(answer))) {
      if (type === 'file' && path.length <= MAX_PATH_LENGTH)
        files.set(path, { path, bytes: size, digest: lfs ? `sha256:${lfs.oid}` : `gitsha1:${oid}` });
    }
  }
  return files;
}

function checked<T>(hub: HubClient, what: string, schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value);
  if (!parsed.success) throw hub.unreachable(what, 'the answer is not that of a hub');
  return parsed.data;
}

/** Undefined if it is not JSON. */
function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
