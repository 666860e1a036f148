/** Who has taken part in a model. The last agreement lacks the owners that have left. Pure. */
import type { AgreedModel, SignedAgreement } from '../../../network/joint/index.ts';
import type { ProvenModel } from './prove.ts';
import { type Terms, termsOf } from './terms.ts';

/** Those under which its versions were trained. */
export function termsOfRun(model: ProvenModel, chain: readonly SignedAgreement[]): readonly Terms[] {
  const [all, last] = [termsOf(model, chain), model.last?.certificate?.agreement];
  return last === undefined ? all.slice(-1) : all.filter(({ agreement }) => agreement.number <= last);
}

/** The owners that have had a model, and that the last agreement lacks. */
export function formerOwnersOf(model: Pick<AgreedModel, 'uid'>, chain: readonly SignedAgreement[]): readonly string[] {
  const namesIn = ({ agreement }: Pick<Terms, 'agreement'>): string[] => agreement.owners.map(({ owner }) => owner);
  const present = chain.slice(-1).flatMap(namesIn);
  return [...new Set(termsOf(model, chain).flatMap(namesIn))].filter((owner) => !present.includes(owner));
}

/** Whether weights of an owner can be in the versions of a model. Only common rounds record that. */
export const mayHaveCounted = (owner: string, { result, rounds }: Pick<ProvenModel, 'result' | 'rounds'>): boolean =>
  result !== undefined && (rounds === undefined || rounds.members.some((one) => one.name === owner && one.rounds > 0));
