/** The only file of the validator that takes the charter from the overlay. */
import type { Charter } from '../../network/membership/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';

/** The overlay as services get it. They learn of charters through `Service.onCharter`, and read the active one from the context. */
export type ServiceOverlay = Omit<Overlay, 'charter' | 'onCharter' | 'loadStoredCharter'>;

export interface CharterFeed {
  /** The charter by which the overlay admits peers at this moment. */
  readonly active: () => Charter | undefined;
  /**
   * Applies the stored charter, and passes it and each later one to `deliver`. That happens in the same turn of the event loop in which the
   * overlay applies the charter, so no message of a newly admitted peer is handled in between.
   */
  open(deliver: (charter: Charter) => void): Promise<void>;
}

/**
 * @param overlay created with `defersStoredCharter`. Until the feed is opened it then has no charter, and admits no peer that could
 * bring one
 */
export function charterFeedOf(overlay: Pick<Overlay, 'charter' | 'onCharter' | 'loadStoredCharter'>): CharterFeed {
  return {
    active: () => overlay.charter,
    async open(deliver) {
      overlay.onCharter(deliver);
      // A charter that was adopted during the start must not be missed.
      if (overlay.charter !== undefined) deliver(overlay.charter);
      await overlay.loadStoredCharter();
    },
  };
}
