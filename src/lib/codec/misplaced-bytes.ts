import type { z } from 'zod';

/**
 * Whether a byte string stands where the schema has a strict or loose object. zod would take each byte for a key, which costs a second
 * and 90 MB of heap for each megabyte. So no union may have both in the same place.
 */
export function hasMisplacedBytes(value: unknown, schema: z.core.$ZodType): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const { def } = (schema as z.core.$ZodTypes)._zod;
  const fields = value as Readonly<Record<string, unknown>>;
  switch (def.type) {
    case 'object':
      if (value instanceof Uint8Array) return def.catchall !== undefined;
      return Object.entries(def.shape).some(([name, field]) => hasMisplacedBytes(fields[name], field));
    case 'array':
      return Array.isArray(value) && value.some((item) => hasMisplacedBytes(item, def.element));
    case 'tuple':
      return Array.isArray(value) && def.items.some((item, at) => hasMisplacedBytes(value[at], item));
    case 'record':
      return !ArrayBuffer.isView(value) && Object.values(value).some((item) => hasMisplacedBytes(item, def.valueType));
    case 'union': {
      const key = 'discriminator' in def ? String(def.discriminator) : undefined;
      const applies = ({ _zod }: z.core.$ZodType): boolean =>
        key === undefined || _zod.propValues?.[key]?.has(fields[key] as z.core.util.Primitive) === true;
      return def.options.some((option) => applies(option) && hasMisplacedBytes(value, option));
    }
    case 'pipe':
      return hasMisplacedBytes(value, def.in);
    default:
      return 'innerType' in def && hasMisplacedBytes(value, def.innerType);
  }
}
