import { describe, expect, it } from 'vitest';
import {
  type Budget,
  NO_FOOTPRINT,
  overflowOf,
  refusalOf,
  roomForHistory,
} from '../../../../src/validator/volume/budget.ts';
import { headroomOf, versionsToGiveUp } from '../../../../src/validator/volume/history-room.ts';

const MIB = 2 ** 20;

describe('a volume of 1024 MiB with 100 MiB of other files and 600 MiB of history', () => {
  const withUpload = (mebibytes: number, isGranted: boolean): Budget => ({
    size: 1024 * MIB,
    space: { totalBytes: 1024 * MIB, freeBytes: 324 * MIB },
    used: 700 * MIB,
    chunks: 600 * MIB,
    history: 600 * MIB,
    isLegacy: false,
    demands: [
      {
        kind: 'upload',
        key: 'rows',
        peak: { ...NO_FOOTPRINT, data: mebibytes * MIB },
        present: NO_FOOTPRINT,
        models: 1,
        isGranted,
      },
    ],
  });

  it('takes an upload that fits only without the history, which gets what is left', () => {
    expect(refusalOf(withUpload(800, false), 'rows')).toBeUndefined();
    expect(roomForHistory(withUpload(800, true))).toBe(60 * MIB);
  });

  it('keeps its history if an upload does not fit anyway', () => {
    expect(refusalOf(withUpload(900, false), 'rows')).toContain('does not fit');
    expect(roomForHistory(withUpload(900, false))).toBe(860 * MIB);
  });

  it('is not full while the history can give way', () => {
    expect(overflowOf({ ...withUpload(0, false), size: 512 * MIB })).toBeUndefined();
  });
});

it('leaves room for two proposals of each model and for the largest checkpoint', () => {
  expect([headroomOf([10, 1], true), headroomOf([10, 1], false)]).toEqual([62, 22]);
});

it('gives up the older versions of a model with a large one, but not the small ones of another model', () => {
  const shares = Object.entries({ a1: 90, b1: 10, a2: 10, b2: 10 }).map(([cid, bytes]) => ({
    cid,
    model: cid.slice(0, 1),
    bytes,
    isGivenUp: false,
  }));
  expect([...versionsToGiveUp(shares, 100, 20)]).toEqual(['a1', 'a2']);
});
