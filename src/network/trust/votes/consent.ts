import { bytesWord, keccak, stringWord, uintWord } from './typed-data.ts';

/** A stake key's consent to its deposit. Addresses and the identity are hex with `0x`. */
export interface Consent {
  readonly chainId: number;
  /** The contract that holds the deposit. */
  readonly stakes: `0x${string}`;
  /** The Ed25519 public key of the validator. */
  readonly identity: `0x${string}`;
  /** The account that may make the deposit, and that gets it back. */
  readonly owner: `0x${string}`;
}

const DOMAIN_TYPE = stringWord('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)');
const DEPOSIT_TYPE = stringWord('Deposit(bytes32 identity,address owner)');

const hexWord = (hex: string): Uint8Array => bytesWord(hex.slice(2).padStart(64, '0'));

/** The bytes whose keccak256 is signed. Their domain is not that of votes, so the signature is never a vote. */
export function consentPreimage({ chainId, stakes, identity, owner }: Consent): Uint8Array {
  const domain = keccak(
    DOMAIN_TYPE,
    stringWord('Murmuration Stakes'),
    stringWord('1'),
    uintWord(chainId),
    hexWord(stakes),
  );
  return Buffer.concat([Uint8Array.of(0x19, 0x01), domain, keccak(DEPOSIT_TYPE, hexWord(identity), hexWord(owner))]);
}

/** What a stake key signs to consent to its deposit: `Stakes.depositDigest`. */
export const consentDigest = (consent: Consent): Uint8Array => keccak(consentPreimage(consent));
