/** Finds the newest certified version of a model by asking validators. */
import type { Charter, CharterModel } from '../../membership/index.ts';
import type { Certificate, VotingSet } from '../../trust/index.ts';
import { failed, withSource } from '../errors.ts';
import { fetchJson, type Pod } from '../pod/exchange.ts';
import { type Input, inputOf } from './agree-input.ts';
import { check, responseSchema, type Signer } from './check-certificate.ts';
import type { Source } from './fetch-blocks.ts';

/** Maximum number of validators to ask, ready ones first. Certificates reach all of them within seconds. */
const MAX_ASKED = 32;

/** The validators to ask, and the version to find. */
export interface FindCertifiedOptions extends Omit<Pod, 'pod'> {
  /** Pods of the network by the names of their ValidatorNodes, ready ones first. */
  readonly pods: ReadonlyMap<string, string>;
  readonly charter: Charter;
  readonly model: CharterModel;
  /** CID of the version; undefined for the newest. */
  readonly version: string | undefined;
  /** Unix seconds. */
  readonly now: number;
  readonly signal: AbortSignal;
}

/** A certified version and the validators that may have its blocks. */
export interface Certified {
  readonly certificate: Certificate;
  readonly signers: readonly Signer[];
  readonly isVouchedFor: boolean;
  /** The voters of a certificate of version 2. */
  readonly votingSet?: VotingSet;
  readonly input: Input;
  /** All running validators, with the chunks they are reported to hold. */
  readonly sources: readonly Source[];
}

/** Asks the network's validators for certificates and returns the newest valid one. @throws CommandError */
export async function findCertified(from: FindCertifiedOptions): Promise<Certified> {
  const { transport, namespace, pods, model, version, signal } = from;
  const query = version === undefined ? '' : `?version=${encodeURIComponent(version)}`;
  const path = `/v1/models/${encodeURIComponent(model.name)}/certificate${query}`;
  const answers = await Promise.all(
    [...pods.values()].slice(0, MAX_ASKED).map(async (pod) => ({
      pod,
      response: await fetchJson({ transport, namespace, pod }, path, responseSchema, signal),
    })),
  );
  const refusals: string[] = [];
  const proven = answers.flatMap(({ pod, response }) => {
    const checked =
      'refusal' in response
        ? response
        : check(response.value.certificate, from, 'votingSet' in response.value ? response.value.votingSet : undefined);
    if ('refusal' in checked) {
      refusals.push(withSource(pod, checked.refusal));
      return [];
    }
    return [checked];
  });
  const [newest] = proven.sort((a, b) => b.certificate.age - a.certificate.age);
  if (newest === undefined) {
    throw failed(
      `No valid certificate of model ${model.name} was found. ${refusals.slice(0, 4).join('; ')}.`,
      version === undefined
        ? 'A fleet that was just created or scaled up certifies its next version soon. Try again in a minute.'
        : 'Validators keep only the newest few versions. Leave out --version to get the newest.',
    );
  }
  const values = answers.flatMap(({ response }) => ('value' in response ? [response.value] : []));
  const input = inputOf(
    values.flatMap((value) => value.input ?? []),
    model,
  );
  if ('refusal' in input) {
    throw failed(`Model ${model.name} cannot be pulled: ${input.refusal}.`, 'Try again in a few seconds.');
  }
  const holders = new Map(
    values
      .filter(({ certificate }) => certificate.version === newest.certificate.version)
      .flatMap((value) => value.holders.map((holder) => [holder.name, holder] as const)),
  );
  const sources = [...pods].map(([node, pod]) => ({ name: pod, ranges: holders.get(node)?.ranges }));
  return { ...newest, input, sources };
}
