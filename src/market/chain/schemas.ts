import { z } from 'zod';
import type { Address, DeploymentFile, Hex } from './types.ts';

const hexOf = (digits: number, message: string): z.ZodType<Hex, string> =>
  z
    .string()
    .regex(new RegExp(`^0x[0-9a-fA-F]{${digits}}$`), message)
    .transform((text): Hex => `0x${text.slice(2).toLowerCase()}`);

/** Accepts any case, and gives lower case. */
export const addressSchema: z.ZodType<Address, string> = hexOf(40, 'must be an address: 0x and 40 hex digits');
export const hashSchema: z.ZodType<Hex, string> = hexOf(64, 'must be 0x and 64 hex digits');

export const deploymentFileSchema: z.ZodType<DeploymentFile> = z.object({
  v: z.literal(1),
  chainId: z.number().int().positive(),
  contracts: z.object({
    stakes: addressSchema,
    jobs: addressSchema,
    storage: addressSchema,
    governance: addressSchema,
  }),
  network: z.string().min(1).max(128),
  endpoints: z.array(z.string().max(512)).max(256),
  transactions: z.array(hashSchema).max(16),
  workers: z.object({ contract: addressSchema, transaction: hashSchema }).optional(),
});
