/** Checks that validators get the requests and limits that their spec seems to give them. Pure. */
import { ValidatorNodeSpec } from '../../api/index.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { Facts } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';
import { type SpecUse, specsOf } from './validator-specs.ts';

export const checkResources = ({ listed }: Facts): readonly Finding[] =>
  'value' in listed ? specsOf(listed.value).flatMap(resourceWarnings) : [];

/** The defaults are those of `requests` and `limits` as a whole, so one entry replaces all. `{}` asks for none. */
export function resourceWarnings({ of, spec: { resources } }: Pick<SpecUse, 'of' | 'spec'>): readonly Finding[] {
  const { warning } = findingsOf('resources');
  const defaults = ValidatorNodeSpec.parse({}).resources;
  const lost = (['requests', 'limits'] as const).flatMap((group) =>
    Object.entries(defaults[group])
      .filter(([name]) => Object.keys(resources[group]).length > 0 && resources[group][name] === undefined)
      .map(([name, amount]) =>
        warning(
          `${of} sets resources.${group}, so ${name} there does not have its default of ${amount}.`,
          `Set resources.${group}.${name}.`,
        ),
      ),
  );
  const lowered = Object.entries(resources.requests).flatMap(([name, amount]) => {
    const limit = resources.limits[name] ?? amount;
    return parseQuantity(amount) <= parseQuantity(limit)
      ? []
      : warning(
          `${of} requests ${limit} of ${name}, its limit, instead of ${amount}.`,
          `Lower resources.requests.${name}, or raise the limit.`,
        );
  });
  return [...lost, ...lowered];
}
