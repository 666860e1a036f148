/** Sends the data of a Model that was just written, and follows its training. */
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed, reasonOf } from '../../client/errors.ts';
import { bytes } from '../../client/numbers.ts';
import type { WrittenModel } from '../../client/train/write-model.ts';
import type { PackedUpload } from '../../client/upload/pack.ts';
import { sendUpload } from '../../client/upload/send.ts';
import { keyOf } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';
import type { Report } from '../up/show-steps.ts';
import { type FollowOptions, followTraining, type Trained, Untrainable } from './follow.ts';
import { refusalIn } from './outdated.ts';
import { byteProgress, runStep } from './steps.ts';

/** Undoes the change of the Model unless all data arrive. @throws CommandError */
export async function sendData(
  connection: Connection,
  written: WrittenModel,
  packed: PackedUpload,
  io: Io,
): Promise<void> {
  const { network } = written.model.spec;
  const send = (report: Report) => {
    report.say('waiting for a validator');
    return sendUpload(
      packed,
      { connection, network, onProgress: byteProgress(report, io) },
      { ...io, note: report.note },
    );
  };
  try {
    await runStep('upload', io, send, ({ sentBytes }) =>
      sentBytes === 0 ? 'the validators have these data already' : `${bytes(sentBytes)} sent`,
    );
  } catch (error) {
    const refusal = io.signal.aborted ? undefined : await findRefusal(connection, written);
    await undo(written, io);
    throw refusal === undefined ? error : failed(refusal.message, refusal.fix);
  }
}

/** Validators take no data for a Model that they cannot read. A failure of this question must not hide that of the upload. */
async function findRefusal({ client }: Connection, { model }: WrittenModel): Promise<ReturnType<typeof refusalIn>> {
  const now = await client.find(listedKinds.models, keyOf(model)).catch(() => undefined);
  return now && refusalIn(now);
}

/** Follows a Model that learns from data. @throws CommandError */
export const awaitTraining = (
  connection: Connection,
  written: WrittenModel,
  options: FollowOptions,
  io: Io,
): Promise<Trained> => whileTraining(connection, written, followTraining(connection, written.model, options, io), io);

/** Training goes on after Ctrl-C. A new Model that cannot be trained is removed. @throws CommandError */
export async function whileTraining<T>(
  connection: Connection,
  written: WrittenModel,
  following: Promise<T>,
  io: Io,
): Promise<T> {
  const { name } = written.model.metadata;
  try {
    return await following;
  } catch (error) {
    if (io.signal.aborted) io.note(`Training goes on. To end it: kubectl delete mdl ${name} ${connection.where}`);
    // The earlier data of an existing Model are gone by now, but its version still answers.
    else if (error instanceof Untrainable && written.isNew) await undo(written, io);
    throw error;
  }
}

/** Its failure must not hide the error that has led here. */
export async function undo(written: WrittenModel, io: Io): Promise<void> {
  const stays = (error: unknown): string =>
    `The Model ${written.model.metadata.name} stays, and waits for its data: ${reasonOf(error)}`;
  io.note(await written.undo().catch(stays));
}
