/**
 * Preloaded into all processes of a cluster, as `tap.ts?FOLDER`. A validator then writes all that its seat receives from other owners
 * into that folder, decrypted, in one file for each protocol.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';

/** Each piece is written after the end of the one before it, so that no marker is cut in two. */
const OVERLAP_BYTES = 32;

if (process.argv.includes('validator')) {
  const folder = decodeURIComponent(new URL(import.meta.url).search.slice(1));
  const { StreamMessaging } = await import('../../../src/network/overlay/joint/stream-messaging.ts');
  const { tapStreams } = await import('../../unit/validator/common-rounds/ways-out/tap-streams.ts');
  const { attach } = StreamMessaging.prototype;
  StreamMessaging.prototype.attach = function (node) {
    tapStreams(node, (route) => {
      let end = Buffer.alloc(0);
      return (piece) => {
        const bytes = Buffer.concat([end, piece]);
        appendFileSync(join(folder, `${route}.${process.pid}`), bytes);
        end = bytes.subarray(-OVERLAP_BYTES);
      };
    });
    return attach.call(this, node);
  };
}
