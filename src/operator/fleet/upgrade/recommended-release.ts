/** Lets a fleet follow the release that the governance of its network recommends. Pure. */
import { REASONS } from '../../../api/index.ts';
import type { Network, ValidatorFleet } from '../../kinds.ts';
import type { Refusal } from '../../reconcile/refusal.ts';

type Template = ValidatorFleet['spec']['template'];

/** The last result for each template, since hashes are cached by the template object. */
const made = new WeakMap<Template, Template>();

/** An image without its tag and its digest. A colon before the last slash is that of a port. */
function repositoryOf(image: string): string {
  const [name = ''] = image.split('@', 1);
  const colon = name.lastIndexOf(':');
  return colon > name.lastIndexOf('/') ? name.slice(0, colon) : name;
}

/** The digest decides what runs. The tag only shows the version, and is left out if governance has named no valid one. */
function recommendedImage(network: Network | undefined, defaultImage: string): string | undefined {
  const release = network?.status?.chain?.release;
  const digest = release && /^(?:sha256:|0x)?([0-9a-f]{64})$/.exec(release.digest)?.[1];
  if (release === undefined || digest === undefined) return undefined;
  const tag = /^\w[\w.-]{0,63}$/.test(release.version) ? `:${release.version}` : '';
  return `${repositoryOf(defaultImage)}${tag}@sha256:${digest}`;
}

/** The image that the fleet has named last, if any. */
function lastImage({ status }: ValidatorFleet): string | undefined {
  const last = status?.revisions?.at(-1);
  return last === undefined ? undefined : (JSON.parse(last.pod) as Template['spec']).image;
}

/**
 * The fleet as if its template named the recommended image, so that the usual upgrade follows. The repository is that of the operator's
 * image: governance chooses only the digest. While no release is known, the fleet keeps its image.
 */
export function followingRelease<F extends ValidatorFleet>(
  fleet: F,
  network: Network | undefined,
  defaultImage: string,
): F {
  const { template, updateStrategy } = fleet.spec;
  if (updateStrategy.followRecommendedRelease !== true) return fleet;
  const image = recommendedImage(network, defaultImage) ?? lastImage(fleet);
  if (image === undefined) return fleet;
  const known = made.get(template);
  const following = known?.spec.image === image ? known : { ...template, spec: { ...template.spec, image } };
  made.set(template, following);
  return { ...fleet, spec: { ...fleet.spec, template: following } };
}

/** The refusal if a fleet is to follow a release that nobody can recommend. */
export function releaseRefusals({ spec }: ValidatorFleet, network: Network | undefined): readonly Refusal[] {
  if (spec.updateStrategy.followRecommendedRelease !== true || network?.spec.chain !== undefined) return [];
  const message = `updateStrategy.followRecommendedRelease needs a chain, but network ${spec.template.spec.network} has none. Run murmur chain connect, or remove the field.`;
  return [{ reason: REASONS.SpecInvalid, message }];
}
