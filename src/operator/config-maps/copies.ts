import type { CID } from 'multiformats/cid';
import type { WrittenSpec } from '../../api/index.ts';
import { type Clock, errorMessage, type Log } from '../../lib/base/index.ts';
import { type Client, ConfigMap, KubeError } from '../../lib/kube/index.ts';
import { cidOf, describeUpload } from '../../network/chunks/index.ts';
import type { CharterPart } from '../network/part.ts';

/** How often a ConfigMap is read. A watch would bring the operator all ConfigMaps of the namespace. */
const READ_EVERY_MS = 15_000;
/** How often while it lacks the file. It is often applied just after its Model. */
const RETRY_MS = 3_000;

/** The files of one Model in a ConfigMap: the records, and perhaps their labels. */
export interface Files {
  readonly name: string;
  readonly keys: readonly string[];
}

export function filesOf({ data }: WrittenSpec): Files | undefined {
  if (data?.source.configMap === undefined) return undefined;
  const { name, key } = data.source.configMap;
  return { name, keys: data.labels === undefined ? [key] : [key, data.labels.file] };
}

const idOf = (files: Files | undefined): string => JSON.stringify(files ?? null);

type Content =
  | { readonly is: 'read'; readonly cid: string; readonly blocks: ReadonlyMap<string, Uint8Array> }
  | { readonly is: 'missing' | 'unknown' };

/** `dueAt` is in monotonic ms. */
type Copy = Content & { readonly dueAt: number };

export interface CopiesOptions {
  readonly client: Pick<Client, 'find'>;
  readonly namespace: string;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly log: Pick<Log, 'warn'>;
}

/** Files in the ConfigMaps of one network, as uploads. */
export class Copies {
  readonly #options: CopiesOptions;
  #copies: ReadonlyMap<string, Copy> = new Map();

  constructor(options: CopiesOptions) {
    this.#options = options;
  }

  /** Reads those that are due, and forgets all others. @returns the part that names their CIDs in the charter */
  async refresh(wanted: readonly Files[]): Promise<CharterPart> {
    const distinct = [...new Map(wanted.map((files) => [idOf(files), files]))];
    const copies = new Map(
      await Promise.all(distinct.map(async ([id, files]) => [id, await this.#copyOf(files)] as const)),
    );
    this.#copies = copies;
    const dueAt = Math.min(...[...copies.values()].map((copy) => copy.dueAt));
    return {
      requeueAfterMs: Math.max(1, Math.ceil(dueAt - this.#options.clock.monotonic())),
      content: (content, { recorded }) => ({
        ...content,
        models: content.models.map((model) => {
          const id = idOf(filesOf(model.spec));
          const copy = copies.get(id);
          // Validators would delete their copy if an error of the API server took it out of the charter.
          const last = copy?.is === 'unknown' ? recorded.find(({ uid }) => uid === model.uid) : undefined;
          const kept = last?.generation === model.generation ? last.configMapCid : undefined;
          const configMapCid = copy?.is === 'read' ? copy.cid : kept;
          return configMapCid === undefined ? model : { ...model, configMapCid };
        }),
      }),
    };
  }

  block(cid: CID): Uint8Array | undefined {
    const all = [...this.#copies.values()].map((copy) =>
      copy.is === 'read' ? copy.blocks.get(cid.toString()) : undefined,
    );
    return all.find((bytes) => bytes !== undefined);
  }

  async #copyOf(files: Files): Promise<Copy> {
    const { client, namespace, clock, log } = this.#options;
    const last = this.#copies.get(idOf(files));
    if (last !== undefined && clock.monotonic() < last.dueAt) return last;
    try {
      const content = await contentOf(await client.find(ConfigMap, { namespace, name: files.name }), files.keys);
      return { ...content, dueAt: clock.monotonic() + (content.is === 'read' ? READ_EVERY_MS : RETRY_MS) };
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      log.warn({ namespace, configMap: files.name, err: errorMessage(error) }, 'could not read the data of a Model');
      return { ...(last ?? { is: 'unknown' }), dueAt: clock.monotonic() + RETRY_MS };
    }
  }
}

/** Only these keys leave the operator. A ConfigMap has at most 1 MiB, so each file is one chunk. */
async function contentOf(configMap: ConfigMap | undefined, keys: readonly string[]): Promise<Content> {
  const { data = {}, binaryData = {} } = configMap ?? {};
  const files = keys.flatMap((name) => {
    if (Object.hasOwn(data, name)) return { name, parts: [Buffer.from(data[name] ?? '')] };
    return Object.hasOwn(binaryData, name) ? { name, parts: [Buffer.from(binaryData[name] ?? '', 'base64')] } : [];
  });
  if (files[0]?.name !== keys[0]) return { is: 'missing' };
  const { cid, block } = await describeUpload(files);
  const chunks = files.flatMap(({ parts }) => parts).map((bytes) => [cidOf(bytes).toString(), bytes] as const);
  return { is: 'read', cid: cid.toString(), blocks: new Map<string, Uint8Array>([[cid.toString(), block], ...chunks]) };
}
