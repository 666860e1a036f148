/** Checks that no Model is blocked, that validators can get and load the pretrained models of the namespace, that no code fails, and that no version is held back or lost. Pure. */
import {
  findCondition,
  isTrainingServed,
  MODEL_CONDITIONS,
  type Model,
  modelStateOf,
  PRETRAINED_REASONS,
  REASONS,
  versionsOfModel,
} from '../../api/index.ts';
import { printable } from '../../client/pod/exchange.ts';
import { pretrainedLine } from '../fleet/pretrained-line.ts';
import { baseText } from '../render/pretrained.ts';
import type { Facts } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';

const FIXES: Readonly<Record<(typeof PRETRAINED_REASONS)[number], string>> = {
  StageUnavailable: 'Repair the holders that kubectl get ms names, or add validators with memory for the stage.',
  EngineUnavailable: 'Read the log of the container vllm, and correct vllm in the spec of the fleet.',
  HubUnreachable: 'Let validators reach the hub, or set architecture.pretrained.endpoint to a mirror.',
  HubAccessDenied:
    'Accept the terms of the model on the hub, and name a token in architecture.pretrained.tokenSecretRef.',
  PretrainedNotFound: 'Create the Model again with the right repository, revision or folder.',
  PretrainedUnsupported:
    'Create the Model again with a model of a supported family, in safetensors, that fits its task.',
  PretrainedLoadFailed: 'Check the volume and the memory of the validator that the message names.',
  PretrainedMalformed: 'Save the model again with save_pretrained, or use another revision.',
  PretrainedDigestMismatch: 'Restore the pinned files, and check mirrors and proxies.',
  InsufficientMemory: 'Raise the memory request and limit of the validators, or use a smaller model.',
};

export function checkModels({
  listed,
  serverNow,
  where,
}: Pick<Facts, 'listed' | 'serverNow' | 'where'>): readonly Finding[] {
  if ('unknown' in listed) return [];
  return listed.value.models.flatMap((model) => {
    const findings = [checkModel(model) ?? [], checkCode(model), checkVersions(model)].flat();
    const { phase, reason, message } = modelStateOf(model, listed.value.nodes, serverNow);
    const subject = `Model ${model.metadata.name}: ${reason}:`;
    if (phase !== 'Blocked' || findings.some((one) => one.message.startsWith(subject))) return findings;
    const fix = `Do as the message says, and follow the Model: murmur status ${where}`;
    return [findingsOf('models').warning(printable(`${subject} ${message}`), fix), ...findings];
  });
}

function checkCode({ metadata: { name, namespace = 'default' }, status }: Model): readonly Finding[] {
  const fault = status?.conditions?.find(
    ({ reason }) => reason === REASONS.CodeFailed || reason === REASONS.RuntimeRefused,
  );
  if (fault === undefined) return [];
  const fix =
    fault.reason === REASONS.CodeFailed
      ? `Read the traceback: murmur logs ${name} -n ${namespace}`
      : 'Correct runtimes in the spec of the fleet, or code.runtime in that of the Model.';
  return [findingsOf('models').error(printable(`Model ${name}: ${fault.reason}: ${fault.message}`), fix)];
}

/** Both are only warnings while another version answers. */
function checkVersions(model: Model): readonly Finding[] {
  const { warning, error } = findingsOf('models');
  const { name, namespace = 'default' } = model.metadata;
  const promoted = findCondition(model, MODEL_CONDITIONS.Promoted);
  const lost = model.status?.conditions?.find(({ reason }) => reason === REASONS.VersionLost);
  const isAnswering = versionsOfModel(model).servedVersion !== undefined || isTrainingServed(model);
  const findings: Finding[] = [];
  if (promoted?.status === 'False') {
    const message = printable(`Model ${name}: ${promoted.reason}: ${promoted.message}`);
    findings.push(warning(message, `Compare the versions: murmur versions ${name} -n ${namespace}`));
  }
  if (lost !== undefined) {
    const message = printable(`Model ${name}: ${lost.reason}: ${lost.message}`);
    findings.push((isAnswering ? warning : error)(message, `Follow its recovery: murmur status -n ${namespace}`));
  }
  return findings;
}

function checkModel(model: Model): Finding | undefined {
  const pretrained = pretrainedLine(model);
  if (pretrained === undefined) return undefined;
  const { ok, warning, error } = findingsOf('models');
  const { name } = model.metadata;
  const ready = findCondition(model, MODEL_CONDITIONS.Ready);
  for (const condition of [ready, findCondition(model, MODEL_CONDITIONS.Serving)]) {
    const reason = PRETRAINED_REASONS.find((one) => one === condition?.reason);
    if (reason !== undefined) return error(printable(`Model ${name}: ${reason}: ${condition?.message}`), FIXES[reason]);
  }
  if (pretrained.base !== undefined) return ok(`Model ${name} is stored: ${baseText(pretrained)}.`);
  const why = ready?.reason === REASONS.Downloading ? ` ${ready.message}` : '';
  return warning(`Model ${name} is not stored yet.${why}`, 'Follow it with murmur top.');
}
