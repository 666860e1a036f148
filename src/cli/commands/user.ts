import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Logger, pino } from 'pino';
import { specOf } from '../../api/index.ts';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { count, duration, measure, plural, share as shareText } from '../../client/numbers.ts';
import { readVerifiedCharter } from '../../client/pull/read-charter.ts';
import { given } from '../../client/repeated-flags.ts';
import { admit, checkName, withdraw } from '../../client/user/admission.ts';
import { identityFile, readIdentity } from '../../client/user/identity.ts';
import {
  type ModelConnection,
  openSession,
  type Session,
  type SessionOptions,
  withModel,
} from '../../client/user/join-overlay.ts';
import { forgetAt, type Round, type Share, User, UserError } from '../../client/user/library.ts';
import { type Entry, removeEntry, writeEntry } from '../../client/user/membership.ts';
import { decodeText, hasUtf16Mark } from '../../lib/base/index.ts';
import { DataError, type DataFile } from '../../ml/data/index.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';

const second = 1000;
/** Shortest time between rounds: each round sends three requests to every chosen validator. */
const MIN_ROUND_MS = 2 * second;
const DEFAULT_ROUNDS = 10;
/** How many of the last rounds -o json prints. */
const KEPT_ROUNDS = 100;

/** Flags of `murmur user join`. */
export interface UserJoinFlags extends SessionOptions, OutputFlags {
  readonly debug?: boolean;
  readonly data: string;
  readonly share: Share;
  readonly to: number;
  readonly rounds?: number;
  readonly watch?: boolean;
  readonly label?: string;
  readonly identity?: string;
  readonly name: string;
  /** Milliseconds. */
  readonly for: number;
}

/** Flags of `murmur user leave`. */
export interface UserLeaveFlags extends SessionOptions, OutputFlags {
  readonly debug?: boolean;
  readonly identity?: string;
}

/** Joins the network as a user, trains on the user's rows, and sends rows, models or both to validators. */
export async function userJoin(flags: UserJoinFlags, io: Io): Promise<void> {
  checkName(flags.name);
  const data = await readTable(flags.data, io);
  const joined = await withModel(flags, io, async (place) => {
    const { namespace, model, where } = place;
    const { network } = model.spec;
    const admission = await admit(place, identityFile(flags.identity, io), flags, io);
    const { identity, trusted } = admission;
    if (identity.isNew)
      io.err.write(`Created your key in ${identity.file}. Anyone who has this file can act as you.\n`);
    const until = new Date(admission.entry.until).toISOString();
    io.err.write(`You joined network ${network} as ${identity.peerId}, until ${until}.\n`);
    const rounds: Round[] = [];
    try {
      await using session = await openSession(place, trusted, identity, logOf(flags));
      await runRounds(flags, data, { ...place, session, entry: admission.entry }, rounds, io);
    } catch (error) {
      if (rounds.length === 0 && !io.signal.aborted) {
        if (identity.isNew) io.err.write('Nothing was sent, so the new key and its membership are removed.\n');
        await withdraw(place, admission, io);
      }
      throw error;
    }
    return { namespace, network, model: flags.model, peerId: identity.peerId, until, rounds, where };
  });
  const { where, ...result } = joined;
  if (flags.output === 'json') return printJson(io.out, 'UserJoined', result);
  const leave = ['murmur user leave', flags.model, where, ...sharedFlags(flags)].join(' ');
  io.out.write(`To have validators delete your rows now: ${leave}\n`);
}

/** Flags that `join` and `leave` share, as they were given. */
const sharedFlags = ({ identity, authority }: UserLeaveFlags): readonly string[] => [
  ...given('--identity', identity),
  ...given('--authority', authority),
];

/** Runs rounds until enough are done. `rounds` has the finished ones, even if a later one fails. */
async function runRounds(
  flags: UserJoinFlags,
  data: DataFile,
  place: ModelConnection & { readonly session: Session; readonly entry: Entry },
  rounds: Round[],
  io: Io,
): Promise<void> {
  const { client, namespace, model, session } = place;
  let { entry } = place;
  const user = await User.open({
    overlay: session.overlay,
    network: `${namespace}/${model.spec.network}`,
    model: flags.model,
    share: flags.share,
    to: flags.to,
    data,
    file: flags.data,
    label: flags.label,
    reach: session.reach,
    now: io.now,
    signal: io.signal,
  }).catch(throwAsCommandError);
  try {
    const maxRounds = roundsOf(flags);
    for (let done = 1; ; done++) {
      const round = await user.round(io.signal);
      // With --watch there may be days of rounds.
      if (rounds.push(round) > KEPT_ROUNDS) rounds.shift();
      if (flags.output !== 'json') io.out.write(`${roundText(round, done, io).join('\n')}\n`);
      if (done >= maxRounds) break;
      if (entry.until - io.now() < flags.for / 2) {
        entry = { ...entry, until: io.now() + flags.for };
        await writeEntry(client, entry, io.signal);
      }
      await io.wait(Math.max(MIN_ROUND_MS, specOf(model).learning.waitMilliseconds), io.signal);
    }
  } catch (error) {
    // Ctrl-C after at least one round is a normal end.
    if (!io.signal.aborted || rounds.length === 0) throw explainRoundError(error, session.refusals(), place.where);
  } finally {
    await user.close();
  }
}

/** Has validators delete the user's rows, and ends the membership. */
export async function userLeave(flags: UserLeaveFlags, io: Io): Promise<void> {
  const identity = await readIdentity(identityFile(flags.identity, io));
  const left = await withModel(flags, io, async (place) => {
    const { client, namespace, model } = place;
    const { network } = model.spec;
    const forgotten = await forgetRows(place, flags, identity, io);
    const wasThere = await removeEntry(client, { namespace, network, peerId: identity.peerId });
    return { namespace, network, model: flags.model, peerId: identity.peerId, forgotten, wasThere };
  });
  if (flags.output === 'json') printJson(io.out, 'UserLeft', left);
  else io.out.write(`${leftText(left).join('\n')}\n`);
}

async function forgetRows(
  place: ModelConnection,
  flags: UserLeaveFlags,
  identity: Awaited<ReturnType<typeof readIdentity>>,
  io: Io,
) {
  const { client, namespace, model, pods } = place;
  const { network } = model.spec;
  const from = { client, namespace, network, pod: pods[0] ?? '', authority: flags.authority, signal: io.signal };
  const trusted = await readVerifiedCharter(from);
  const member = trusted.charter.members.find(({ peerId }) => peerId === identity.peerId);
  // Validators delete a user's rows when the membership ends, so a former member has none left.
  if (member?.role !== 'user') return [];
  await using session = await openSession(place, trusted, identity, logOf(flags));
  const uid = trusted.charter.models.find(({ name }) => name === flags.model)?.uid ?? '';
  // Awaited here, since the session closes at the end of this block.
  return await forgetAt({ ...session, now: io.now }, uid, io.signal);
}

async function readTable(file: string, io: Io): Promise<DataFile> {
  const place = resolve(io.folder, file);
  try {
    if ((await stat(place)).isDirectory()) return { folder: place };
    const bytes = await readFile(place);
    return hasUtf16Mark(bytes) ? Buffer.from(decodeText(bytes)) : new Uint8Array(bytes);
  } catch (error) {
    throw usageError(
      `The file ${file} cannot be read: ${fileReason(error)}.`,
      'Set --data to a table, or to a folder with one folder of PNG, JPEG or WebP images per class.',
    );
  }
}

/** One round is enough to send rows; models get better with more rounds. */
const roundsOf = ({ watch, rounds, share }: UserJoinFlags): number =>
  watch === true ? Number.POSITIVE_INFINITY : (rounds ?? (share === 'data' ? 1 : DEFAULT_ROUNDS));

function roundText(
  { rows, own, sent, found, accuracy }: Round,
  number: number,
  io: Pick<Io, 'now'>,
): readonly string[] {
  const learned = own === undefined ? '' : `, your loss ${measure(own.loss)} after ${count(own.age)} updates`;
  const fleet = accuracy === undefined ? '' : `, accuracy ${shareText(accuracy)}`;
  const head = `round ${number}: ${plural(rows, 'row')}, ${plural(found, 'validator')} found${fleet}${learned}`;
  const lines = sent.map(({ validator, data, model, refused }) => {
    if (refused !== undefined) return `  ${validator}: refused: ${refused}`;
    const left = data === undefined ? 0 : data.until * second - io.now();
    const details = [
      ...(data === undefined ? [] : [`keeps ${plural(data.rows, 'row')} of yours for ${duration(left)}`]),
      ...(model === undefined
        ? []
        : [model.accepted ? 'merged your model' : `did not merge your model: ${model.reason}`]),
    ];
    return `  ${validator}: ${details.join('; ')}`;
  });
  return [head, ...lines];
}

function leftText({
  network,
  forgotten,
  wasThere,
}: {
  readonly network: string;
  readonly forgotten: Awaited<ReturnType<typeof forgetAt>>;
  readonly wasThere: boolean;
}): readonly string[] {
  const had = forgotten.filter(({ rows }) => rows > 0);
  return [
    ...had.map(({ validator, rows }) => `${validator} deleted ${plural(rows, 'row')} of yours.`),
    wasThere
      ? `You left network ${network}. Validators that did not answer will delete your rows too.`
      : `You had already left network ${network}.`,
  ];
}

/** Converts errors of the user library to CommandErrors. */
function throwAsCommandError(error: unknown): never {
  if (error instanceof DataError || error instanceof UserError)
    throw usageError(error.message, 'Correct the file or the flags.');
  throw error;
}

function explainRoundError(error: unknown, refusals: readonly string[], where: string): unknown {
  if (error instanceof DataError || (error instanceof UserError && error.reason === 'data'))
    return usageError(error.message, 'Correct the file given with --data.');
  if (!(error instanceof UserError)) return error;
  const why = refusals.length === 0 ? '' : ` (${refusals.join('; ')})`;
  return failed(
    `${error.message.replace(/\.$/, '')}${why}.`,
    `Check the validators: murmur status ${where}. You also need permission to get and create pods/portforward.`,
  );
}

const logOf = ({ debug }: { readonly debug?: boolean }): Logger =>
  pino({ level: debug ? 'debug' : 'silent' }, pino.destination(2));
