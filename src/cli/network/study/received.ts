/** Turns the files that an owner has got by mail into the agreement that it is to sign. */
import type { Connection } from '../../../client/cluster/connection.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { printable } from '../../../network/joint/index.ts';
import type { Io } from '../../io.ts';
import { readAnswerOrAgreements } from '../files.ts';
import { type NetworkFlags, readNetwork } from '../joint-network.ts';
import { canAddCategories, canAddClasses } from '../own-table.ts';
import { agreementFrom } from './common-model.ts';
import { type AgreementFile, type Answer, agreementFile } from './formats.ts';
import { noteOf } from './notes.ts';

export interface Received extends AgreementFile {
  /** Where the agreement is written with our signature. */
  readonly out: string;
  /** Whether we have made it from answers, so that the others do not have it yet. */
  readonly isOurs: boolean;
}

/** @param files the answers to our invitation, or copies of an agreement @throws CommandError */
export async function readReceived(
  connection: Connection,
  files: readonly string[],
  flags: NetworkFlags,
  io: Io,
): Promise<Received> {
  const all = await Promise.all(files.map((file) => readAnswerOrAgreements(file, io)));
  const answers = all.filter((one) => 'answers' in one);
  const copies = all.filter((one) => 'agreements' in one);
  if (answers.length === 0) {
    const agreements = copies.flatMap((one) => one.agreements);
    return { agreements, profiles: copies[0]?.profiles ?? [], out: files[0] ?? '', isOurs: false };
  }
  if (copies.length > 0) throw usageError('These files are answers and agreements.', 'Pass either kind, but not both.');
  const network = await readNetwork(connection, flags.network, answers[0]?.answers.name);
  const invitation = noteOf(network, 'invitation');
  if (invitation?.partners === undefined || invitation.card.owner !== network.object.spec.owner)
    throw usageError(
      `These files answer an invitation, but you have written none with --partners in Network ${network.name}.`,
      'Send them to the owner who has invited, and run this with the agreement that comes back.',
    );
  const { model } = invitation;
  const addsTooMuch = ({ categories, classes }: Answer): boolean =>
    (categories.flat().length > 0 && !canAddCategories(model)) || (classes.length > 0 && !canAddClasses(model));
  const made = agreementFrom(invitation, answers);
  const wrong = answers.find(addsTooMuch);
  if (wrong === undefined) return { ...made, out: agreementFile(model.name), isOurs: true };
  throw failed(
    printable(`The answer of ${wrong.card.owner} adds categories or classes, which model ${model.name} cannot get.`),
    'Ask for a new answer.',
  );
}
