/** What `train` says about the gate: that it stays, or that the new version does not answer. Pure. */
import { type Model, REASONS } from '../../api/index.ts';
import { type CommandError, failed } from '../../client/errors.ts';
import { heldBackText } from '../versions/figures.ts';
import { candidateOf, isRolledBack, numberOf, pinOf } from '../versions/stored.ts';

export const KEEPS_GATE =
  '--no-gate is for new Models. To end the gate of this one, set spec.serving.gate.enabled to false.';

/**
 * Ends a command whose new version does not answer, so that a script does not go on as if it did.
 * @param again the command that sends better data or code
 * @param command completes the words of a command with the program and the flags of the cluster
 */
export function heldBackError(model: Model, again: string, command: (words: string) => string): CommandError {
  const promote = command(`promote ${model.metadata.name} ${model.status?.heldBack?.age}`);
  const isWorse = model.status?.conditions?.some(({ reason }) => reason === REASONS.HeldBack);
  const isCode = model.spec.code !== undefined;
  const correct = isCode ? 'Correct the code, and run' : 'Correct the data, and send them';
  const serve = isCode ? 'accept' : 'serve';
  return failed(
    heldBackText(model).join('\n'),
    isWorse ? `${correct}: ${again}\n     Or ${serve} this version anyway: ${promote}` : `To ${serve} it: ${promote}`,
  );
}

/** For a Model in which another version than the best one is pinned. */
export function pinnedWarning(model: Model, command: (words: string) => string): string {
  const why = isRolledBack(model) ? 'the Model is rolled back to' : 'serving.version pins';
  const promote = command(`promote ${model.metadata.name}`);
  return `Version ${candidateOf(model)?.age} does not answer, since ${why} version ${numberOf(model, pinOf(model) ?? '')}. To serve it: ${promote}`;
}
