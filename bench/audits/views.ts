import { type Credit, creditOf, NO_TALLY, type Tally } from '../../src/network/audit/index.ts';
import type { Fleet } from '../learning/processes/fleet.ts';

/** What one validator reports of the others, by their names. */
export interface View {
  readonly name: string;
  readonly tallies: ReadonlyMap<string, Tally>;
  /** The reason of each conviction. */
  readonly convictions: ReadonlyMap<string, string>;
}

interface Status {
  readonly models: readonly { readonly audits?: readonly (Tally & { readonly validator: string })[] }[];
}

interface Evidence {
  readonly convictions: readonly { readonly stakeKey: string; readonly reason: string }[];
}

const read = async <T>(url: string): Promise<T> => (await (await fetch(url)).json()) as T;

export function viewsOf({ validators }: Fleet): Promise<View[]> {
  const names = new Map(validators.map(({ member }) => [member.stakeKey, member.name]));
  return Promise.all(
    validators.map(async ({ url, member }) => {
      const { models } = await read<Status>(`${url}/status`);
      const { convictions } = await read<Evidence>(`${url}/v1/evidence`);
      return {
        name: member.name,
        tallies: new Map(models[0]?.audits?.map((tally) => [tally.validator, tally])),
        convictions: new Map(convictions.map(({ stakeKey, reason }) => [names.get(stakeKey) ?? stakeKey, reason])),
      };
    }),
  );
}

/** The work of a validator as the operator combines it, for equal stakes. More than a third of them convict. */
export function creditIn(views: readonly View[], name: string): Credit {
  const isConvicted = (one: string): boolean =>
    3 * views.filter(({ convictions }) => convictions.has(one)).length > views.length;
  const auditors = views.filter((view) => view.name !== name && !isConvicted(view.name));
  const credit = creditOf(auditors.map(({ tallies }) => ({ ...(tallies.get(name) ?? NO_TALLY), weight: 1 })));
  return isConvicted(name) ? { ...credit, credited: 0 } : credit;
}
