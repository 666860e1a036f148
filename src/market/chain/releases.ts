// The code of each release of the contracts. Deployed contracts never change, so the client accepts all of them.
import { createHash } from 'node:crypto';
import { BYTECODES } from './deploy.ts';
import { fromHex } from './keys.ts';
import type { ContractsRelease, Deployment, Hex } from './types.ts';

type Created = keyof Deployment['contracts'];

/** The creation code of earlier releases. */
const EARLIER: Partial<Record<ContractsRelease, Record<Created, { bytes: number; sha256: string }>>> = {
  '0.3.0': {
    governance: { bytes: 27_951, sha256: '16f8ca5b87318f169b7df321103fab1c8dbbc887a9b36c7c1f52e26c21879372' },
    stakes: { bytes: 22_065, sha256: '665de6c06eb5adb4f5deae42e8bca91ed7bd964812321e83124f790904efc3a3' },
    jobs: { bytes: 18_594, sha256: 'ea4935d1c2bfbee37d08e828d7df893fc69109efb3b061d433e054377175adde' },
    storage: { bytes: 12_634, sha256: '9318f141a74cc3e045dc9b3bdc74e1811469a85b9e887b5a61e044c883bc2fbd' },
  },
};

const sha256Of = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** What follows the creation code in the input of a transaction; undefined if that is not the code of the release. */
export function constructorArguments(release: ContractsRelease, contract: Created, input: Hex): Hex | undefined {
  const current = fromHex(BYTECODES[contract]);
  const { bytes, sha256 } = EARLIER[release]?.[contract] ?? { bytes: current.length, sha256: sha256Of(current) };
  return sha256Of(fromHex(input).subarray(0, bytes)) === sha256 ? `0x${input.slice(2 + 2 * bytes)}` : undefined;
}
