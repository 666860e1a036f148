import fc from 'fast-check';
import { expect, it } from 'vitest';
import { range } from '../../../../src/market/chain/rpc/batches.ts';
import { Searched } from '../../../../src/market/chain/rpc/log-search.ts';

const blocks = fc.tuple(fc.nat(40), fc.nat(40));

it('gives each block that was not searched once, the newest first', () => {
  fc.assert(
    fc.property(fc.array(blocks, { maxLength: 6 }), blocks, (before, wanted) => {
      const searched = new Searched(before);
      const read: number[] = [];
      for (let gap = searched.newestGap(wanted); gap !== undefined; gap = searched.newestGap(wanted)) {
        read.unshift(...range(...gap));
        searched.add(gap);
      }
      expect(read).toEqual(range(...wanted).filter((it) => !before.some(([from, to]) => from <= it && it <= to)));
    }),
  );
});
