import { describe, expect, it } from 'vitest';
import { featuresOf } from '../../learning/fleet.ts';
import { npy, npyOfTexts, zip } from '../data-files.ts';
import { type Given, ownOf, problemOf, refusal, shown, tableOf } from '../read-data.ts';

const labels3 = npy([3], [0, 2, 1], { descr: '<i8' });
const npz = (x: Buffer, y: Buffer = labels3, options = {}) => zip({ 'x.npy': x, 'y.npy': y }, options);

describe('npz', () => {
  it.each(['<f4', '>f4', '<f8', '<i2', '<i4', '>i8', '|u1'])('reads numbers of type %s', async (descr) => {
    const x = npy([3, 2], [1, 2, 3, 4, 5, 250], { descr: descr as '<f4' });
    const expected = { rows: 3, shape: [2], features: [1, 2, 3, 4, 5, 250], labels: [0, 2, 1] };
    expect(shown(await tableOf(npz(x)))).toEqual(expected);
  });

  it('reads float16, compressed arrays and version 2 of the header', async () => {
    const header = npy([3, 1], [], { descr: '<f2', version: 2 });
    const halves = Buffer.from(Uint16Array.of(0x3c00, 0xc000, 0x0001).buffer);
    const table = await tableOf(npz(Buffer.concat([header, halves]), labels3, { deflate: true }));
    expect([...featuresOf(table)]).toEqual([1, -2, 2 ** -24]);
  });

  it('keeps the shape of records, and keeps bytes', async () => {
    const x = npy([3, 2, 2], [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 255], { descr: '|u1' });
    const table = await tableOf(npz(x));
    expect([table.shape, table.kind, table.columns]).toEqual([[2, 2], 'uint8', 4]);
    expect((await tableOf(npz(x), { data: { shape: [2, 2, 1] } })).shape).toEqual([2, 2, 1]);
  });

  it('reads arrays in Fortran order, in which pandas saves them', async () => {
    const byColumn = npy([3, 3], [1, 2, 3, 4, 5, 6, 0, 1, 2], { descr: '<f8', fortran: true });
    expect(shown(await tableOf(byColumn))).toMatchObject({ features: [1, 4, 2, 5, 3, 6], labels: [0, 1, 2] });
    // Two records, [[1, 2, 3], [4, 5, 6]] and ten times that, in Fortran order.
    const numbers = [1, 10, 4, 40, 2, 20, 5, 50, 3, 30, 6, 60];
    const images = npz(npy([2, 2, 3], numbers, { descr: '|u1', fortran: true }), npy([2], [0, 1]), { deflate: true });
    const expected = { shape: [2, 3], features: [1, 2, 3, 4, 5, 6, 10, 20, 30, 40, 50, 60] };
    expect(shown(await tableOf(images))).toMatchObject(expected);
    expect(shown(await tableOf(images, { limits: { memoryBytes: 5 } }))).toMatchObject(expected);
  });

  it.each(['<U', '>U', '|S'] as const)(
    'reads class names of type %s, and numbers them in sorted order',
    async (type) => {
      const x = npy([4, 1], [1, 2, 3, 4]);
      const shared = npz(x, npyOfTexts(['dog', 'ant', 'dog', 'Zebu'], type));
      const table = await tableOf(shared);
      expect([[...table.labels], table.schema?.classes]).toEqual([
        [2, 1, 2, 0],
        ['Zebu', 'ant', 'dog'],
      ]);
      // The validator's own table has only some of them, in another letter case.
      const own = await ownOf(shared, npz(npy([2, 1], [5, 6]), npyOfTexts(['Dog', 'ant'], type)));
      expect([...own.labels]).toEqual([2, 1]);
      const other = ownOf(shared, npz(npy([1, 1], [5]), npyOfTexts(['cat'], type)));
      expect(await refusal(other)).toMatch(/^LabelOutOfRange: Row 1 of array y .* class "cat"/);
    },
  );

  it('accepts labels from 1 on', async () => {
    const table = await tableOf(npz(npy([4, 1], [1, 2, 3, 4]), npy([4], [3, 1, 2, 3])));
    expect([[...table.labels], table.schema?.classes]).toEqual([
      [2, 0, 1, 2],
      ['1', '2', '3'],
    ]);
  });

  it("keeps large numbers different that float32 would make equal, also in a validator's own table", async () => {
    const times = (first: number) => npy([3, 2], [first, 1, first + 1, 2, first + 3, 3], { descr: '<i8' });
    const shared = npz(times(1_700_000_000));
    const { schema, read } = await tableOf(shared);
    const origin = schema?.columns[0]?.origin ?? 0;
    const first = (features: Float32Array) => [0, 2, 4].map((at) => (features[at] ?? 0) + origin - 1_700_000_000);
    expect(first(read(Int32Array.of(0, 1, 2)))).toEqual([0, 1, 3]);
    expect(schema?.columns[1]).toEqual({ kind: 'number' });
    expect(first((await ownOf(shared, npz(times(1_700_000_060)))).read(Int32Array.of(0, 1, 2)))).toEqual([60, 61, 63]);
  });

  it('finds arrays by the usual names or by data.label', async () => {
    const x = npy([3, 1], [7, 8, 9]);
    const keras = zip({ 'x_test.npy': labels3, 'x_train.npy': x, 'y_test.npy': x, 'y_train.npy': labels3 });
    expect([...featuresOf(await tableOf(keras))]).toEqual([7, 8, 9]);
    const [x3, x2, y2] = [npy([3, 1], [7, 8, 9]), npy([2, 1], [1, 2]), npy([2], [1, 0])];
    for (const [name, labels] of Object.entries({ X_train: 'y_train', train_images: 'train_labels', Data: 'Target' })) {
      const others = { 'X_test.npy': x2, 'y_test.npy': y2, 'val_images.npy': x2, 'val_labels.npy': y2 };
      const table = await tableOf(zip({ ...others, [`${name}.npy`]: x3, [`${labels}.npy`]: labels3 }));
      expect([...featuresOf(table)]).toEqual([7, 8, 9]);
      expect(table.notes?.[0]).toContain(
        `The records are in array ${name}, the labels in array ${labels}. Not used: X_test`,
      );
    }
    const pair = zip({ 'X_train.npy': x3, 'y_train.npy': labels3, 'X_test.npy': x2, 'y_test.npy': y2 });
    expect([...featuresOf(await tableOf(pair, { data: { label: 'y_test' } }))]).toEqual([1, 2]);
    expect([...featuresOf(await tableOf(zip({ 'arr_0.npy': x3, 'arr_1.npy': labels3 })))]).toEqual([7, 8, 9]);
    const named = zip({ 'kind.npy': labels3, 'measured.npy': x });
    expect([...(await tableOf(named, { data: { label: 'kind' } })).labels]).toEqual([0, 2, 1]);
    expect(await problemOf(named)).toMatch(
      /^DataMalformed: .*no array with a usual name for labels.*it has kind, measured/,
    );
    expect(await problemOf(npz(x), { data: { label: 'kind' } })).toContain('no array "kind"; it has x, y');
  });

  it('reads a single array with the labels in the last column, or in another one', async () => {
    const first = npy([2, 3], [0, 1.5, 2, 2, 3, 4]);
    const expected = { features: [1.5, 2, 3, 4], labels: [0, 2] };
    expect(shown(await tableOf(first, { data: { label: 'first' } }))).toMatchObject(expected);
    expect(shown(await tableOf(zip({ 'arr_0.npy': first }), { data: { label: '1' } }))).toMatchObject(expected);
    expect(await problemOf(first, { data: { label: '4' } })).toContain('set data.label to the column');
    const table = await tableOf(npy([2, 3], [1.5, 2, 0, 3, 4, 2]));
    expect(shown(table)).toEqual({ rows: 2, shape: [2], features: [1.5, 2, 3, 4], labels: [0, 2] });
    expect(await problemOf(npy([6], [1, 2, 3, 4, 5, 6]))).toMatch(/^DataShapeMismatch: .*numpy\.savez/);
  });

  it.each<[string, Buffer, RegExp, Given?]>([
    ['fewer labels than records', npz(npy([4, 1], [1, 2, 3, 4])), /^DataShapeMismatch: .* has 4 records, .* 3 labels/],
    ['one-hot labels', npz(npy([3, 1], [1, 2, 3]), npy([3, 2], [1, 0, 0, 1, 1, 0])), /argmax/],
    [
      'a label out of range',
      npz(npy([1, 1], [1]), npy([1], [3])),
      /^LabelOutOfRange: Row 1 of array y of train\.bin has label 3/,
    ],
    ['a label between numbers', npz(npy([1, 1], [1]), npy([1], [0.5])), /^LabelOutOfRange/],
    ['numbers that are not finite', npz(npy([3, 1], [1, Number.NaN, 3])), /^DataMalformed: Row 2 .* NaN in column 1/],
    [
      'an array that ends too early',
      npz(npy([3, 2], [1, 2, 3])),
      /^DataTruncated: array x of train\.bin is incomplete/,
    ],
    ['an array that is too long', npz(npy([3, 1], [1, 2, 3, 4])), /^DataMalformed: .* is longer than its header says/],
    ['pickled objects', npz(npy([3], [], { descr: '|O' })), /Python objects: save x\.astype/],
    ['dates', npz(npy([3], [], { descr: '<M8[ns]' })), /are dates: save .*astype\("int64"\)/],
    ['text instead of numbers', npz(npyOfTexts(['1', '2', '3'], '<U')), /has text, but records must be numbers/],
    ['columns that end too early', npz(npy([3, 2], [1, 2, 3], { fortran: true })), /^DataTruncated: array x/],
    [
      'columns that are too long',
      npz(npy([3, 2], [1, 2, 3, 4, 5, 6, 7], { fortran: true })),
      /is longer than its header/,
    ],
    [
      'labels that are too long',
      npz(npy([3, 1], [1, 2, 3]), npy([3], [], { descr: '<U99999999' })),
      /strings that are too long/,
    ],
    [
      'another shape than the spec',
      npz(npy([3, 1], [1, 2, 3])),
      /data\.shape is \[2, 2\]/,
      { data: { shape: [2, 2] } },
    ],
    [
      'a shape of too many rows',
      npz(npy([2 ** 40, 1], []), npy([2 ** 40], [])),
      /^DataTooLarge: .* 1099511627776 records/,
    ],
    ['a shape of too many columns', npz(npy([3, 2 ** 40], [])), /^DataTooLarge: .* 1099511627776 numbers each/],
    ['no records', npz(npy([0, 2], []), npy([0], [])), /^DataMalformed: .* has no records/],
  ])('refuses %s, and says what is wrong', async (_, file, says, given = {}) => {
    expect(await problemOf(file, given)).toMatch(says);
  });

  it('refuses a zip that is incomplete, damaged, or unpacks to too much', async () => {
    const whole = npz(npy([3, 1], [1, 2, 3]));
    expect(await problemOf(whole.subarray(0, whole.length - 30))).toMatch(
      /^DataTruncated: .*incomplete or damaged zip/,
    );
    const damaged = Buffer.from(whole);
    const at = damaged.indexOf(Buffer.from(Float32Array.of(2).buffer));
    damaged[at + 3] = 0x41;
    expect(await problemOf(damaged)).toMatch(/^DataMalformed: x\.npy in train\.bin is damaged: its checksum/);
    const zeros = npz(npy([3, 100_000], new Array(300_000).fill(0)), labels3, { deflate: true });
    expect(zeros.length).toBeLessThan(10_000);
    const limits = { freelyUnpackedBytes: 1000, unpackedRatio: 10 };
    expect(await problemOf(zeros, { limits })).toMatch(/^DataTooLarge: train\.bin unpacks to more than/);
  });
});
