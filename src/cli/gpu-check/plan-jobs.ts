/** Decides which pods `murmur doctor --gpu` runs. Pure. */
import { ValidatorNodeSpec } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { Pod } from '../../lib/kube/index.ts';
import { gpuCheckPod } from '../../operator/index.ts';
import type { Facts } from '../doctor/facts.ts';
import { gpusOf, specsOf } from '../doctor/validator-specs.ts';

export interface GpuFlags {
  /** The name of a fleet or a ValidatorNode. */
  readonly gpu?: string | true;
  readonly image?: string;
}

/** One for the validator's own GPU, and one for that of vLLM. @throws CommandError */
export function planJobs(
  { listed, operators }: Pick<Facts, 'listed' | 'operators'>,
  flags: GpuFlags,
): readonly NonNullable<Pod['spec']>[] {
  const name = typeof flags.gpu === 'string' ? flags.gpu : undefined;
  const all = 'value' in listed ? specsOf(listed.value) : [];
  const found = all.find(({ of, spec }) => (name === undefined ? gpusOf(spec).length > 0 : of.endsWith(` ${name}`)));
  if (name !== undefined && found === undefined)
    throw usageError(`There is no fleet ${name}.`, 'Name one that kubectl get validatorfleets lists, or none.');
  const containers = 'value' in operators ? operators.value[0]?.spec?.containers : undefined;
  const operator = containers?.find((one) => one.name === 'operator');
  const setting = (flag: string) => operator?.args?.find((one) => one.startsWith(`${flag}=`))?.slice(flag.length + 1);
  const given = found?.spec ?? ValidatorNodeSpec.parse({});
  const usual = given.image ?? setting('--image') ?? operator?.image;
  const image = flags.image ?? (gpusOf(given).length > 0 || given.vllm ? usual : gpuImageOf(usual));
  if (image === undefined)
    throw usageError('The image for the check is not known.', 'Name it: --image REGISTRY/murmuration-gpu:VERSION');
  const secrets = (setting('--image-pull-secrets')?.split(',') ?? []).filter((one) => one !== '');
  const names = new Set([...given.imagePullSecrets.map((one) => one.name), ...secrets]);
  const spec = { ...given, imagePullSecrets: [...names].map((one) => ({ name: one })) };
  const specs = spec.vllm && spec.resources.gpu ? [{ ...spec, vllm: undefined }, spec] : [spec];
  return specs.map((one) => gpuCheckPod(one, image, operator?.args?.includes('--cluster-user-ids') === true));
}

/** The GPU image beside another of the same release. */
function gpuImageOf(image = ''): string | undefined {
  const [, repository, tag] = /^((?:.*\/)?murmuration)(?:-tensorflow|-gpu)?(:[^@/]+)(?:@|$)/.exec(image) ?? [];
  return tag && `${repository}-gpu${tag}`;
}
