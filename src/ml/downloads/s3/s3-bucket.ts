import {
  GetObjectCommand,
  HeadObjectCommand,
  NoSuchKey,
  PutObjectCommand,
  paginateListObjectsV2,
  type S3Client,
} from '@aws-sdk/client-s3';
import type { Dispatcher } from 'undici';
import type { Grant } from '../../../api/index.ts';
import { concat, DataError, notData, type SafeText, safe, shownPath } from '../../data/index.ts';
import { singleHopDispatcher } from '../dispatcher.ts';
import { asFolder, covers, type Grants } from '../grants.ts';
import type { Bucket, BucketObject } from './bucket.ts';
import { clientFor } from './client.ts';
import { type Action, refusal, statusOf } from './refusal.ts';

const MAX_OBJECTS = 100_000;
/** A page has up to 1000 objects, but may be empty. */
const MAX_PAGES = 1000;

/** A {@link Bucket} in Amazon S3 or a compatible store. It follows no redirect, which would pass on the session token. */
export class S3Bucket implements Bucket {
  readonly #url: string;
  readonly #grant: Grant;
  readonly #dispatcher: Dispatcher;
  readonly #client: S3Client;

  constructor(url: string, grant: Grant, grants: Grants) {
    this.#url = url;
    this.#grant = grant;
    this.#dispatcher = singleHopDispatcher(grants.env, 'anywhere');
    this.#client = clientFor(grant, grants, this.#dispatcher);
  }

  /** The object that the URL itself names. Undefined also after a refusal: the answer to HEAD gives no reason, but that to `list` does. */
  async head(abortSignal: AbortSignal): Promise<BucketObject | undefined> {
    const place = this.#placeOf(this.#url);
    if (place.Key === '' || place.Key.endsWith('/')) return undefined;
    try {
      const { ContentLength = 0, ETag = '' } = await this.#client.send(new HeadObjectCommand(place), { abortSignal });
      return { key: '', size: ContentLength, etag: ETag };
    } catch (error) {
      if (Number(statusOf(error)) < 500) return undefined;
      this.#fail(error, 'read', this.#url, abortSignal);
    }
  }

  async list(prefix: string, abortSignal: AbortSignal): Promise<readonly BucketObject[]> {
    const url = asFolder(this.#url) + prefix;
    const { Bucket, Key: Prefix } = this.#placeOf(url);
    const objects: BucketObject[] = [];
    let pages = 0;
    try {
      for await (const page of paginateListObjectsV2({ client: this.#client }, { Bucket, Prefix }, { abortSignal })) {
        for (const { Key = '', Size: size = 0, ETag: etag = '' } of page.Contents ?? []) {
          // Consoles create empty objects to show folders.
          if (!Key.endsWith('/')) objects.push({ key: prefix + Key.slice(Prefix.length), size, etag });
        }
        if (objects.length <= MAX_OBJECTS && ++pages < MAX_PAGES) continue;
        throw new DataError(
          'DataTooLarge',
          safe`${notData(url)} has more than ${MAX_OBJECTS} objects. Name a longer prefix, or pack the files as a tar.`,
        );
      }
      return objects;
    } catch (error) {
      this.#fail(error, 'list', url, abortSignal);
    }
  }

  async get(key: string, abortSignal: AbortSignal, etag?: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    const url = this.#urlOf(key);
    try {
      const command = new GetObjectCommand({ ...this.#placeOf(url), IfMatch: etag || undefined });
      const { Body } = await this.#client.send(command, { abortSignal });
      return this.#read(Body as AsyncIterable<Uint8Array>, url, abortSignal);
    } catch (error) {
      if (error instanceof NoSuchKey) return undefined;
      this.#fail(error, 'read', url, abortSignal);
    }
  }

  async put(key: string, bytes: Uint8Array, abortSignal: AbortSignal): Promise<void> {
    const url = this.#urlOf(key);
    await this.#client
      .send(new PutObjectCommand({ ...this.#placeOf(url), Body: bytes }), { abortSignal })
      .catch((error: unknown) => this.#fail(error, 'write', url, abortSignal));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#dispatcher.destroy();
  }

  async *#read(body: AsyncIterable<Uint8Array>, url: string, signal: AbortSignal): AsyncIterable<Uint8Array> {
    try {
      yield* body;
    } catch (error) {
      this.#fail(error, 'read', url, signal);
    }
  }

  #urlOf(key: string): string {
    return key === '' ? this.#url : asFolder(this.#url) + key;
  }

  /** The name of an object in a folder can be that of a patient. */
  #shown(url: string): SafeText {
    const folder = asFolder(this.#url);
    return url === this.#url ? notData(url) : concat(notData(folder), shownPath(url.slice(folder.length)));
  }

  /** Every request passes here, since keys may come from files in the bucket. */
  #placeOf(url: string): { readonly Bucket: string; readonly Key: string } {
    if (!covers(this.#grant, url))
      throw new DataError(
        'DataUnreachable',
        safe`${this.#shown(url)} leads out of ${notData(this.#grant.url)}. Use a key without "..".`,
      );
    const [Bucket = '', ...steps] = url.slice('s3://'.length).split('/');
    return { Bucket, Key: steps.join('/') };
  }

  #fail(error: unknown, action: Action, url: string, signal: AbortSignal): never {
    signal.throwIfAborted();
    throw refusal(error, action, this.#shown(url), this.#grant);
  }
}
