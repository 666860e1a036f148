import path from 'node:path';
import { generateIdentity } from '../../../network/membership/index.ts';
import { identityKeys } from '../../learn/loops/common-rounds/identity-keys.ts';
import type { Fleet } from '../../learn/loops/common-rounds/settings.ts';
import { ROUND_PART_BYTES } from '../../member-protocols.ts';
import type { LocalAccess } from '../local-pod.ts';
import type { SiteFiles } from '../site-files.ts';
import { type Figures, SimulatedSite, type SiteEnd, SiteFailedError, type SiteOptions } from './site.ts';

export interface SimulationOptions {
  readonly model: SiteOptions['model'];
  readonly names: readonly string[];
  /** Whether each site has an owner of its own, as in a study. Otherwise they are the validators of one fleet. */
  readonly areOwners: boolean;
  /** For the weights of the rounds, and the files of the code. The caller removes it. */
  readonly folder: string;
  /** Runs the code of a site, and settles when its process has ended. The signal ends it. */
  readonly runCode: (name: string, access: LocalAccess, signal: AbortSignal) => Promise<number>;
  readonly onRound: (name: string, round: number, rounds: number | undefined, figures: Figures) => void;
}

export interface Simulated extends Omit<SiteEnd, 'report'> {
  readonly sites: readonly (Pick<SiteEnd, 'report'> & { readonly name: string; readonly files: SiteFiles })[];
}

/** @throws SiteFailedError of the first site that fails, or the reason of the signal */
export async function simulate(options: SimulationOptions, signal: AbortSignal): Promise<Simulated> {
  const { names, model, areOwners, runCode, onRound } = options;
  // Changes are added in the order of the keys. In that of the names, each run gives the same bits.
  const keys = (await Promise.all(names.map(generateIdentity))).sort((a, b) => (a.peerId < b.peerId ? -1 : 1));
  const members = keys.map(({ peerId, key }, at) => ({ peerId, key, name: names[at] ?? '', weight: 1 }));
  const seats = areOwners ? members.map((one) => ({ ...one, owner: one.name })) : undefined;
  const sites = new Map<string, SimulatedSite>();
  const ended = new AbortController();
  const end = AbortSignal.any([signal, ended.signal]);
  const running = members.map((member, index) => {
    const { name, peerId } = member;
    const fleet: Fleet = { network: model.spec.network, own: areOwners ? [member] : members, seats };
    const site = new SimulatedSite({
      ...{ name, model, keys: identityKeys(member.key), fleet: () => fleet, maxBytesToAll: ROUND_PART_BYTES },
      folder: path.join(options.folder, name),
      // Each owner divides its own rows, and has one validator here.
      slot: areOwners ? { index: 0, of: 1 } : { index, of: members.length },
      roundsOf: (peer) => sites.get(peer)?.rounds,
      onRound: (...measured) => onRound(name, ...measured),
    });
    sites.set(peerId, site);
    const result = Promise.withResolvers<SiteEnd>();
    const learning = site.run(end, result.resolve).then(() => result.reject(end.reason), result.reject);
    const code = site.local
      .then((access) => runCode(name, access, end))
      .then((exitCode) => result.reject(new SiteFailedError(name, `The code has ended with exit code ${exitCode}.`)))
      .catch(result.reject);
    return { name, site, result: result.promise, work: [learning, code] };
  });
  try {
    const [first, ...others] = await Promise.all(
      running.map(async ({ name, site, result }) => ({ ...(await result), name, files: site.files })),
    );
    if (first === undefined) throw new RangeError('A simulation needs a site.');
    for (const { weights } of others) weights[Symbol.dispose]();
    return { ...first, sites: [first, ...others] };
  } finally {
    ended.abort();
    await Promise.all(running.flatMap(({ work }) => work));
    await Promise.all(running.map(async ({ site }) => (await site.local).close()));
  }
}
