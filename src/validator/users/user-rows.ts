import { createHash } from 'node:crypto';
import path from 'node:path';
import type { Logger } from 'pino';
import { z } from 'zod';
import type { ModelUsers } from '../../api/index.ts';
import { oneAtATime } from '../../lib/base/index.ts';
import { decodeChecked, encode } from '../../lib/codec/index.ts';
import { type Disk, isVolumeFull, namesIn, removeIfThere, replaceFile } from '../../lib/disk/index.ts';
import { BadInputError, concatLabels } from '../../ml/data/index.ts';
import type { LentRows } from '../../ml/learning/index.ts';
import {
  type DataTaken,
  decodeRegressionRows,
  decodeRows,
  MAX_USER_REQUEST_BYTES,
  type Opener,
  type Sealed,
  sealedShape,
  UserError,
} from '../../ml/user-protocol/index.ts';
import {
  type Charter,
  count,
  currentMembers,
  peerIdText,
  type TrainingModel,
  uidText,
} from '../../network/membership/index.ts';
import { Refusal } from '../../network/overlay/index.ts';

const second = 1000;
/** Maximum number of sealed boxes per user and model. Many small ones would cost more space than their rows. */
const MAX_BOXES_PER_USER = 64;
const SUFFIX = '.sealed';

const storedSchema = z.strictObject({
  v: z.literal(1),
  user: peerIdText,
  model: uidText,
  /** Unix seconds. */
  since: count,
  until: count,
  columns: z.int().min(1),
  /** 0 for regression. */
  classes: z.int().min(0),
  sealed: sealedShape,
});
const limit = { what: 'a stored box', maxBytes: MAX_USER_REQUEST_BYTES };

/** Rows that one user sent together. */
interface Box {
  readonly user: string;
  readonly model: string;
  readonly since: number;
  readonly until: number;
  readonly rows: LentRows;
}

/** Rows that a user sends. */
export interface Delivery {
  /** Peer id. */
  readonly user: string;
  /** End of the user's membership, unix seconds; 0: none. */
  readonly notAfter: number;
  readonly model: TrainingModel;
  readonly terms: ModelUsers;
  readonly columns: number;
  /** 0 for regression. */
  readonly classes: number;
  readonly sealed: Sealed;
  /** Trains the model on these rows from now on. @throws BadInputError if they do not fit; the rows before stay */
  readonly setUserRows: (rows: LentRows | undefined) => Promise<void>;
}

export interface UserRowsOptions {
  /** On the validator's volume. No server reads it. */
  readonly folder: string;
  readonly disk: Disk;
  readonly opener: Opener;
  readonly network: string;
  /** Peer id of this validator. */
  readonly self: string;
  /** Bytes that rows of all users and models may take, in memory and on the volume. */
  readonly maxBytes: number;
  /** Unix milliseconds. */
  readonly now: () => number;
  readonly log: Logger;
}

/**
 * The rows that users have sent. On the volume they stay sealed, with a key that is not on the volume. Models are trained on them
 * until they expire, their user is no longer a member, or the Model is deleted.
 */
export class UserRows {
  readonly #options: UserRowsOptions;
  readonly #boxes = new Map<string, Box>();
  /** Files that could not be removed yet. */
  readonly #undeleted = new Set<string>();
  /** Changes are serialised, so that two requests together cannot exceed a limit. */
  readonly #inTurn = oneAtATime();

  private constructor(options: UserRowsOptions) {
    this.#options = options;
  }

  /** Reads the rows from before a restart. What cannot be opened is deleted. */
  static async open(options: UserRowsOptions): Promise<UserRows> {
    const rows = new UserRows(options);
    for (const name of await namesIn(options.disk, options.folder)) await rows.#read(name);
    return rows;
  }

  /** All rows for a model; undefined if there are none. */
  of(model: string): LentRows | undefined {
    return joined(this.#of(model).map(({ rows }) => rows));
  }

  /** Rows of a model, or those of one user. */
  count(model: string, user?: string): number {
    return this.#of(model, user).reduce((sum, { rows }) => sum + rows.labels.length, 0);
  }

  /** The remaining row quota of this user. */
  capacity(model: string, terms: ModelUsers, user: string, columns: number): number {
    const bytes = Math.max(0, this.#options.maxBytes - this.#bytes());
    const free = Math.min(
      terms.maxRows - this.count(model),
      terms.maxRowsPerUser - this.count(model, user),
      Math.floor(bytes / bytesOf(1, columns)),
    );
    return Math.max(0, free);
  }

  /**
   * Opens the box, checks the rows, trains on them and stores them. The same rows of the same user are stored once.
   * @throws Refusal with the reason, MalformedError
   */
  take(delivery: Delivery): Promise<DataTaken> {
    return this.#inTurn(() => this.#take(delivery));
  }

  /** Deletes the rows of a user now. @returns how many */
  forget(model: string, user: string): Promise<number> {
    return this.#drop((box) => box.model === model && box.user === user);
  }

  /** Deletes all rows for a model because it cannot be trained on them. @returns how many */
  dropInvalid(model: string): Promise<number> {
    return this.#drop((box) => box.model === model);
  }

  /** Deletes expired rows. @returns uids of the models that have fewer rows now */
  async sweep(charter: Charter | undefined): Promise<ReadonlySet<string>> {
    const { now } = this.#options;
    for (const file of this.#undeleted) await this.#remove(file);
    const seconds = now() / second;
    const members = charter && currentMembers(charter, seconds);
    const terms = charter && new Map(charter.models.map(({ uid, spec }) => [uid, spec.data?.users]));
    const fewer = new Set<string>();
    await this.#drop(({ user, model, since, until }) => {
      const its = terms?.get(model);
      const isUnreadable = charter?.unreadable?.some(({ uid }) => uid === model);
      const isWanted =
        // Without a charter it is not known who is a member and which models there are.
        (members === undefined || members.get(user)?.role === 'user') &&
        (terms === undefined || isUnreadable || (its !== undefined && seconds < since + its.retainSeconds));
      if (isWanted && seconds < until) return false;
      fewer.add(model);
      return true;
    });
    return fewer;
  }

  async #take({ user, notAfter, model, terms, columns, classes, sealed, setUserRows }: Delivery): Promise<DataTaken> {
    const { opener, network, self, now, disk } = this.#options;
    const { uid } = model;
    const opened = await opener.open(sealed, { network, model: uid, validator: self, user }).catch((error: unknown) => {
      if (error instanceof UserError) throw new Refusal('malformed', error.message);
      throw error;
    });
    const rows = rowsOf(opened, columns, classes);
    const name = createHash('sha256').update(`${user}\0${uid}\0`).update(opened).digest('hex');
    const known = this.#boxes.get(name);
    if (known !== undefined) return { v: 1, rows: this.count(uid, user), until: known.until };
    this.#checkQuota(uid, terms, user, rows.labels.length, columns);
    try {
      await setUserRows(joined([...this.#of(uid).map((box) => box.rows), rows]));
    } catch (error) {
      if (error instanceof BadInputError) throw new Refusal('malformed', error.message);
      throw error;
    }
    const since = Math.floor(now() / second);
    const until = Math.min(since + terms.retainSeconds, notAfter === 0 ? Number.MAX_SAFE_INTEGER : notAfter);
    const box: Box = { user, model: uid, since, until, rows };
    try {
      const bytes = encode({ v: 1, user, model: uid, since, until, columns, classes, sealed });
      await replaceFile(disk, this.#file(name), bytes);
    } catch (error) {
      await setUserRows(this.of(uid));
      if (isVolumeFull(error)) throw new Refusal('full', 'the volume of this validator is full: try another validator');
      throw error;
    }
    this.#boxes.set(name, box);
    return { v: 1, rows: this.count(uid, user), until };
  }

  #checkQuota(model: string, terms: ModelUsers, user: string, rows: number, columns: number): void {
    const full = (why: string) => new Refusal('full', `${why}: send fewer rows, or try another validator`);
    const [all, own] = [this.count(model), this.count(model, user)];
    if (all + rows > terms.maxRows)
      throw full(`this validator already has ${all} rows of users, the limit is ${terms.maxRows}`);
    if (own + rows > terms.maxRowsPerUser)
      throw new Refusal(
        'quota',
        `this user already has ${own} rows here, the limit is ${terms.maxRowsPerUser}: send fewer rows`,
      );
    if (this.#of(model, user).length >= MAX_BOXES_PER_USER)
      throw new Refusal('quota', `a user can have ${MAX_BOXES_PER_USER} boxes here: send more rows in each`);
    if (this.#bytes() + bytesOf(rows, columns) > this.#options.maxBytes)
      throw full(`rows of users already take ${this.#bytes()} bytes here, the limit is ${this.#options.maxBytes}`);
  }

  #drop(isOver: (box: Box) => boolean): Promise<number> {
    return this.#inTurn(async () => {
      let rows = 0;
      for (const [name, box] of this.#boxes) {
        if (!isOver(box)) continue;
        this.#boxes.delete(name);
        rows += box.rows.labels.length;
        await this.#remove(this.#file(name));
      }
      return rows;
    });
  }

  async #remove(file: string): Promise<void> {
    try {
      await removeIfThere(this.#options.disk, file);
      this.#undeleted.delete(file);
    } catch (error) {
      this.#options.log.warn({ file, err: error }, 'could not delete rows of a user; trying again');
      this.#undeleted.add(file);
    }
  }

  async #read(name: string): Promise<void> {
    const { disk, folder, opener, network, self, log } = this.#options;
    const file = path.join(folder, name);
    try {
      if (!name.endsWith(SUFFIX)) throw new Error(`its name does not end in ${SUFFIX}`);
      if ((await disk.size(file)) > limit.maxBytes) throw new Error('it is too large');
      const { user, model, since, until, columns, classes, sealed } = decodeChecked(
        await disk.readFile(file),
        storedSchema,
        limit,
      );
      const opened = await opener.open(sealed, { network, model, validator: self, user });
      const rows = rowsOf(opened, columns, classes);
      this.#boxes.set(name.slice(0, -SUFFIX.length), { user, model, since, until, rows });
    } catch (error) {
      log.warn({ file, err: error }, 'rows of a user cannot be read and are deleted');
      await this.#remove(file);
    }
  }

  #of(model: string, user?: string): readonly Box[] {
    return [...this.#boxes.values()].filter((box) => box.model === model && (user === undefined || box.user === user));
  }

  #bytes(): number {
    let bytes = 0;
    for (const { rows } of this.#boxes.values()) bytes += rows.features.byteLength + rows.labels.byteLength;
    return bytes;
  }

  #file(name: string): string {
    return path.join(this.#options.folder, `${name}${SUFFIX}`);
  }
}

const bytesOf = (rows: number, columns: number): number => rows * (columns + 1) * Float32Array.BYTES_PER_ELEMENT;

const rowsOf = (opened: Uint8Array, columns: number, classes: number): LentRows =>
  classes === 0 ? decodeRegressionRows(opened, { columns }) : decodeRows(opened, { columns, classes });

function joined(parts: readonly LentRows[]): LentRows | undefined {
  if (parts.length === 0) return undefined;
  const features = new Float32Array(parts.reduce((sum, part) => sum + part.features.length, 0));
  let at = 0;
  for (const part of parts) {
    features.set(part.features, at);
    at += part.features.length;
  }
  return { features, labels: concatLabels(parts.map(({ labels }) => labels)) };
}
