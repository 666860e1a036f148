/** What `train` says about the gate: that a release does not know it, or that the new version does not answer. Pure. */
import { type Model, REASONS, type ValidatorNode } from '../../api/index.ts';
import { type CommandError, failed } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { heldBackText } from '../versions/figures.ts';
import { candidateOf, isRolledBack, numberOf, pinOf } from '../versions/stored.ts';

/** The tags of images up to release 0.4. */
const WITHOUT_GATE = /^v?0\.[1-4]\.\d/;

const WORSE_MAY_ANSWER = 'so a worse version would answer. After an upgrade, set spec.serving.gate: {}.';

/** A validator of this network that runs a release up to 0.4, if the tag of its image shows that. */
export const olderValidatorIn = (nodes: readonly ValidatorNode[], network: string): ValidatorNode | undefined =>
  nodes.find(({ spec, status }) => spec.network === network && WITHOUT_GATE.test(status?.version ?? ''));

/** Says why a new Model of this network gets no gate; undefined if it gets one. Older validators would refuse the Model. */
export function whyNoGate(nodes: readonly ValidatorNode[], network: string): string | undefined {
  const old = olderValidatorIn(nodes, network);
  return (
    old && printable(`${old.metadata.name} runs release ${old.status?.version}, which has no gate, ${WORSE_MAY_ANSWER}`)
  );
}

/** For a Model that was written with a gate. The API server drops a field that its CRDs do not have. */
export const whyGateIsGone = ({ spec }: Model): string | undefined =>
  spec.serving?.gate === undefined ? `The CRDs of this cluster have no gate, ${WORSE_MAY_ANSWER}` : undefined;

/** The message with which validators refuse the gate or the encoding of columns, if the tag of their image did not show that they are older. */
export const gateRefusalOf = ({ status }: Model): string | undefined =>
  status?.conditions?.find(
    ({ reason, message }) =>
      reason === REASONS.ValidatorsOutdated && /serving\.gate|data\.columnEncoding/.test(message),
  )?.message;

export const KEEPS_GATE = '--no-gate is for new Models. This one keeps its spec.serving.gate.';

export const OUTDATED_FIX =
  'Upgrade the operator and the validators, or train a new Model with --no-gate --column-encoding basic.';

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
