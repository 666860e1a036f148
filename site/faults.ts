/** Checks the built pages, since VitePress checks neither anchors nor the origin of images. */

/** A sentence for each link without a target, and for each thing that a page would load from another host. */
export function faultsOf(htmlByAddress: ReadonlyMap<string, string>): readonly string[] {
  const faults = new Set<string>();
  for (const [page, html] of htmlByAddress) {
    for (const [, tag, address = ''] of html.matchAll(/<(\w+)\s(?:[^>]*?\s)?(?:href|src)="([^"]*)"/g)) {
      const { protocol, host, pathname, hash } = new URL(address, `site:${page}`);
      if (tag !== 'a') {
        if (host !== '') faults.add(`${page} loads ${address} from another host. Put the file into docs/images.`);
      } else if (protocol === 'site:') {
        const target = htmlByAddress.get(decodeURI(pathname).replace(/\/$/, '/index.html'));
        if (target === undefined || (hash !== '' && !target.includes(` id="${decodeURI(hash.slice(1))}"`)))
          faults.add(`${page} links to ${pathname}${hash}, which does not exist.`);
      }
    }
  }
  return [...faults];
}
