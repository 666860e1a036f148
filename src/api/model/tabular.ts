/** What `architecture.preset: tabular` means for a spec. Pure. See ADR 63. */
import type { Architecture } from './architecture.ts';

export const isTabular = ({ architecture }: { readonly architecture: Pick<Architecture, 'preset'> }): boolean =>
  architecture.preset === 'tabular';
