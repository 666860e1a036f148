/** Finds the fields of a Model that a cluster of an earlier release does not know. The table of fields in the API says which these are. Pure. */
import { fieldAt, RELEASES, type Release, requiredAfter, type ValidatorNode } from '../../api/index.ts';
import { printable } from '../../client/pod/exchange.ts';

/** The first release that takes uploads. Earlier CRDs refuse a Model of `train` as a whole. */
const OLDEST_CRDS: Release = '0.4.0';
/** The tag of an image, such as v0.4.1 or 0.4.0-6e9aa47d. */
const TAG = /^v?(\d+\.\d+)\.\d/;

export interface UnknownField {
  /** In the spec, such as `serving.gate`. */
  readonly path: string;
  /** Who does not know it, such as `flock-0 runs release 0.4.0`. Absent for the CRDs. */
  readonly validator?: string;
}

/** Undefined unless the tag shows a release before this one. */
function earlierReleaseOf(tag = ''): Release | undefined {
  const minor = TAG.exec(tag)?.[1];
  return RELEASES.slice(0, -1).find((release) => release === `${minor}.0`);
}

/** The fields for which validators of a network would refuse a spec, as far as the tags of their images show it. */
export function refusedFields(spec: object, nodes: readonly ValidatorNode[], network: string): readonly UnknownField[] {
  return nodes.flatMap(({ metadata, spec: node, status }) => {
    const release = node.network === network ? earlierReleaseOf(status?.version) : undefined;
    if (release === undefined) return [];
    const validator = printable(`${metadata.name} runs release ${status?.version}`);
    return requiredAfter(release, spec).map((path) => ({ path, validator }));
  });
}

/** The fields that a spec has lost when it was stored. The API server drops those that its CRDs do not have. */
export const droppedFields = (sent: object, stored: object): readonly UnknownField[] =>
  requiredAfter(OLDEST_CRDS, sent)
    .filter((path) => fieldAt(stored, path) === undefined)
    .map((path) => ({ path }));

/** Begins a sentence, such as "The CRDs of this cluster have no gate" for "no gate". */
export const whoHas = ({ validator }: UnknownField, what: string): string =>
  validator === undefined ? `The CRDs of this cluster have ${what}` : `${validator}, which has ${what}`;
