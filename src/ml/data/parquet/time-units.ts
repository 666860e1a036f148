/** Finds the units of durations and times of day in a Parquet file. */
import type { FileMetaData, SchemaElement } from 'hyparquet';
import { TIME_UNITS, type TimeUnit } from '../schema.ts';

const OF_TIME: Readonly<Record<string, TimeUnit>> = {
  MILLIS: 'ms',
  MICROS: 'us',
  NANOS: 'ns',
  TIME_MILLIS: 'ms',
  TIME_MICROS: 'us',
};

/** Positions of fields in the tables of Arrow's Message.fbs and Schema.fbs. */
const SLOTS = { header: 2, fields: 1, typeId: 2, type: 3, unit: 0 } as const;
const DURATION_TYPE_ID = 18;
/** Since Arrow 0.15, it comes before the length of a message. */
const CONTINUATION = 0xffffffff;

/** @param columns the columns at the top of the schema, in their order */
export function timeUnitsOf(metadata: FileMetaData, columns: readonly SchemaElement[]): ReadonlyMap<string, TimeUnit> {
  const arrow = metadata.key_value_metadata?.find(({ key }) => key === 'ARROW:schema')?.value;
  const durations = arrow === undefined ? [] : durationUnits(Buffer.from(arrow, 'base64'), columns.length);
  return new Map(
    columns.flatMap(({ name, logical_type: logical, converted_type: converted = '' }, i) => {
      const unit = durations[i] ?? OF_TIME[logical?.type === 'TIME' ? logical.unit : converted];
      return unit === undefined ? [] : [[name.trim(), unit] as const];
    }),
  );
}

/** Parquet has no type for durations. Arrow stores them as integers, and its own schema as a FlatBuffer in the metadata. */
function durationUnits(message: Buffer, columns: number): readonly (TimeUnit | undefined)[] {
  const follow = (at = -1): number => at + message.readUInt32LE(at);
  const field = (table: number, slot: number): number | undefined => {
    const vtable = table - message.readInt32LE(table);
    const entry = 4 + 2 * slot;
    const offset = entry < message.readUInt16LE(vtable) ? message.readUInt16LE(vtable + entry) : 0;
    return offset === 0 ? undefined : table + offset;
  };
  try {
    const root = follow(message.readUInt32LE(0) === CONTINUATION ? 8 : 4);
    const fields = follow(field(follow(field(root, SLOTS.header)), SLOTS.fields));
    if (message.readUInt32LE(fields) !== columns) return [];
    return Array.from({ length: columns }, (_, i) => {
      const column = follow(fields + 4 * (i + 1));
      if (message[field(column, SLOTS.typeId) ?? -1] !== DURATION_TYPE_ID) return undefined;
      const unit = field(follow(field(column, SLOTS.type)), SLOTS.unit);
      return unit === undefined ? 'ms' : TIME_UNITS[message.readUInt16LE(unit)];
    });
  } catch (error) {
    // The columns can be read without this schema.
    if (error instanceof RangeError) return [];
    throw error;
  }
}
