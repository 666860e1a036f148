/** Asks validators for the certificate of a version, and for the version that has a number. */
import { z } from 'zod';
import type { Charter, CharterModel } from '../../network/membership/index.ts';
import { withSource } from '../errors.ts';
import { fetchJson, type Pod } from '../pod/exchange.ts';
import { count, printableText } from '../pod/shapes.ts';
import type { InputClaim } from './agree-input.ts';
import { type Certified, check, responseSchema } from './check-certificate.ts';
import type { Source } from './fetch-blocks.ts';

/** Maximum number of validators to ask, ready ones first. Certificates reach all of them within seconds. */
const MAX_ASKED = 32;

/** The validators to ask, and the charter to check their answers against. */
export interface AskOptions extends Omit<Pod, 'pod'> {
  /** Pods of the network by the names of their ValidatorNodes, ready ones first. */
  readonly pods: ReadonlyMap<string, string>;
  readonly charter: Charter;
  readonly model: CharterModel;
  /** Unix seconds. */
  readonly now: number;
  readonly signal: AbortSignal;
}

/** What validators answered when they were asked for a certificate. */
export interface Answers {
  /** The newest valid certificate, if there is one. */
  readonly certified: Certified | undefined;
  /** Some validator has a certificate, valid or not. */
  readonly isKnown: boolean;
  /** The CID of the version that most validators say they serve. */
  readonly served: string | undefined;
  /** Why other answers were of no use, each with the name of its pod. */
  readonly refusals: readonly string[];
  /** What validators say about the present input of the model. */
  readonly claims: readonly InputClaim[];
  /** All running validators, with the chunks they are reported to hold. */
  readonly sources: readonly Source[];
}

/** Asks the network's validators for certificates and checks them. @param version a CID; undefined for the newest version */
export async function findCertificate(from: AskOptions, version?: string): Promise<Answers> {
  const query = version === undefined ? '' : `?version=${encodeURIComponent(version)}`;
  const path = `/v1/models/${encodeURIComponent(from.model.name)}/certificate${query}`;
  const answers = await askAll(from, path, responseSchema);
  const refusals: string[] = [];
  const proven = answers.flatMap(({ pod, response }) => {
    const set = 'value' in response && 'votingSet' in response.value ? response.value.votingSet : undefined;
    const checked = 'refusal' in response ? response : check(response.value.certificate, { ...from, version }, set);
    if (!('refusal' in checked)) return [checked];
    refusals.push(withSource(pod, checked.refusal));
    return [];
  });
  const [certified] = proven.sort((a, b) => b.certificate.age - a.certificate.age);
  const values = answers.flatMap(({ response }) => ('value' in response ? [response.value] : []));
  const holders = new Map(
    values
      .filter(({ certificate }) => certificate.version === (version ?? certified?.certificate.version))
      .flatMap((value) => value.holders.map((holder) => [holder.name, holder] as const)),
  );
  return {
    certified,
    isKnown: values.length > 0,
    served: mostNamed(values.flatMap((value) => value.served?.cid ?? [])),
    refusals,
    claims: values.flatMap((value) => value.input ?? []),
    sources: [...from.pods].map(([node, pod]) => ({ name: pod, ranges: holders.get(node)?.ranges })),
  };
}

/** The used part of a validator's `GET /status`. */
const heldSchema = z.object({
  held: z.array(z.object({ cid: printableText(128), model: printableText(128), age: count })).max(4096),
});

/** A version that validators say they store. It may be a proposal that was not certified. */
export interface StoredVersion {
  readonly cid: string;
  readonly age: number;
}

/** The stored versions of the model, those that most validators name first. */
export async function findStored(from: AskOptions): Promise<readonly StoredVersion[]> {
  const named = (await askAll(from, '/status', heldSchema)).flatMap(({ response }) => {
    const held = 'value' in response ? response.value.held.filter(({ model }) => model === from.model.uid) : [];
    // Each validator counts once for a number, so that one of them cannot crowd out the others.
    return [...Map.groupBy(held, ({ age }) => age).values()].flatMap((same) => [
      ...new Map(same.slice(0, MAX_ASKED).map((one) => [one.cid, one])).values(),
    ]);
  });
  return [...Map.groupBy(named, ({ cid, age }) => `${age} ${cid}`).values()]
    .sort((a, b) => b.length - a.length)
    .flatMap((same) => same.slice(0, 1));
}

const bestSchema = z.object({
  models: z
    .array(z.object({ name: printableText(253), best: z.object({ cid: printableText(128) }).optional() }))
    .max(4096),
});

/** The CID that most validators name as the best version. With `data.probe: own`, no manifest names it. */
export async function findChosen(from: AskOptions): Promise<string | undefined> {
  const named = (await askAll(from, '/status', bestSchema)).flatMap(({ response }) =>
    'value' in response ? (response.value.models.find(({ name }) => name === from.model.name)?.best?.cid ?? []) : [],
  );
  return mostNamed(named);
}

const mostNamed = (cids: readonly string[]): string | undefined =>
  [...Map.groupBy(cids, (cid) => cid).values()].sort((a, b) => b.length - a.length)[0]?.[0];

function askAll<S extends z.ZodType>({ transport, namespace, pods, signal }: AskOptions, path: string, schema: S) {
  return Promise.all(
    [...pods.values()].slice(0, MAX_ASKED).map(async (pod) => ({
      pod,
      response: await fetchJson({ transport, namespace, pod }, path, schema, signal),
    })),
  );
}
