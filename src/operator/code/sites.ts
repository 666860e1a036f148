/** What the code of each validator has told of the present run. Pure. */
import { MAX_LEFT_OUT, type ShownSite, showSite } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';

/**
 * @param kept those of the status. They stay while a validator is silent, and after the run, of which validators then tell nothing.
 * @param validators the names of those that train the Model
 */
export function shownSites(
  reports: readonly { readonly node: string; readonly report: ModelReport }[],
  kept: readonly ShownSite[],
  validators: readonly string[],
): ShownSite[] {
  const told = reports.flatMap(({ node, report }) => (report.site === undefined ? [] : [showSite(node, report.site)]));
  const silent = kept.filter(({ name }) => validators.includes(name) && !told.some((one) => one.name === name));
  return [...told, ...silent]
    .filter((site) => Object.keys(site).length > 1)
    .sort((a, b) => urgencyOf(b) - urgencyOf(a) || byName(a, b))
    .slice(0, MAX_LEFT_OUT)
    .sort(byName);
}

const urgencyOf = ({ mismatch, warnings }: ShownSite): number => (mismatch ? 2 : Number(warnings !== undefined));

const byName = (a: ShownSite, b: ShownSite): number => a.name.localeCompare(b.name, 'en', { numeric: true });
