import { isIP, isIPv4, isIPv6 } from 'node:net';

const LABEL = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;
const isLabel = (text: string): boolean => text.length <= 63 && LABEL.test(text);

/** String formats that the API server checks. Others are only documentation. */
const FORMATS: ReadonlyMap<string, (text: string) => boolean> = new Map([
  ['byte', (text) => /^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.length % 4 === 0],
  ['cidr', isCidr],
  ['date', (text) => /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text))],
  ['date-time', isTime],
  ['datetime', isTime],
  ['email', (text) => /^[^\s@]+@[^\s@]+$/.test(text)],
  ['hostname', (text) => text.length <= 255 && text.split('.').every((part) => isLabel(part.toLowerCase()))],
  ['ipv4', isIPv4],
  ['ipv6', isIPv6],
  ['k8s-short-name', isLabel],
  ['k8s-long-name', (text) => text.length <= 253 && text.split('.').every((part) => LABEL.test(part))],
  ['micro-time', (text) => isTime(text) && /\.\d{6}[Z+-]/.test(text)],
  ['quantity', (text) => /^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]?|[eE][+-]?[0-9]+)$/.test(text)],
  ['uri', (text) => text.startsWith('/') || URL.canParse(text)],
  ['uuid', (text) => /^[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}$/i.test(text)],
]);

/** Whether text matches a format. True for unknown formats. */
export const hasFormat = (text: string, format: string): boolean => FORMATS.get(format)?.(text) ?? true;

function isTime(text: string): boolean {
  return (
    /^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:?\d\d)$/.test(text) && !Number.isNaN(Date.parse(text))
  );
}

function isCidr(text: string): boolean {
  const [address = '', bits = '', ...rest] = text.split('/');
  const maxBits = isIP(address) === 6 ? 128 : 32;
  return rest.length === 0 && isIP(address) !== 0 && /^\d{1,3}$/.test(bits) && Number(bits) <= maxBits;
}
