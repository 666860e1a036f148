/** Defaults, validation and columns of Secrets and ConfigMaps. */

import { deepEqual } from '../../lib/base/index.ts';
import type { Cause } from '../cause.ts';
import { forbiddenChange, invalidValue, required, tooLong } from '../fields/schema/causes.ts';
import type { KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { AGE, as, NAME, number, text } from './columns.ts';

type Values = Readonly<Record<string, string>>;

interface Data {
  readonly data?: Values;
  readonly binaryData?: Values;
  readonly stringData?: Values;
  readonly immutable?: boolean;
  readonly type?: string;
}

const MAX_BYTES = 1024 * 1024;
const KEY = /^[-._a-zA-Z0-9]+$/;
/** Required keys of Secrets by type. */
const REQUIRED_KEYS: Readonly<Record<string, readonly string[]>> = {
  'kubernetes.io/dockercfg': ['.dockercfg'],
  'kubernetes.io/dockerconfigjson': ['.dockerconfigjson'],
  'kubernetes.io/ssh-auth': ['ssh-privatekey'],
  'kubernetes.io/tls': ['tls.crt', 'tls.key'],
};

/** Moves `stringData` to `data`, in base64. */
export function setSecretDefaults(object: KubeObject): KubeObject {
  const { stringData, data, ...rest } = as<Data>(object);
  if (stringData === undefined) return object;
  const encoded = Object.entries(stringData).map(([key, value]) => [key, Buffer.from(value).toString('base64')]);
  return { ...rest, data: { ...data, ...Object.fromEntries(encoded) } };
}

export function validateSecret(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  const { data = {}, type = '' } = as<Data>(object);
  const size = Object.values(data).reduce((sum, value) => sum + Buffer.byteLength(value, 'base64'), 0);
  const missing = (REQUIRED_KEYS[type] ?? []).filter((key) => data[key] === undefined);
  return [
    ...keyCauses('data', data),
    ...(size > MAX_BYTES ? [tooLong('data', MAX_BYTES)] : []),
    ...missing.map((key) => required(`data[${key}]`)),
    ...(before === undefined || as<Data>(before).type === type
      ? []
      : [invalidValue('type', type, 'field is immutable')]),
    ...immutableCauses(object, before),
  ];
}

export function validateConfigMap(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  const { data = {}, binaryData = {} } = as<Data>(object);
  const sizes = [
    ...Object.values(data).map((value) => Buffer.byteLength(value)),
    ...Object.values(binaryData).map((value) => Buffer.byteLength(value, 'base64')),
  ];
  const twice = Object.keys(data).filter((key) => binaryData[key] !== undefined);
  return [
    ...keyCauses('data', data),
    ...keyCauses('binaryData', binaryData),
    ...twice.map((key) => invalidValue(`data[${key}]`, key, 'duplicate of key present in binaryData')),
    ...(sizes.reduce((sum, size) => sum + size, 0) > MAX_BYTES ? [tooLong('', MAX_BYTES)] : []),
    ...immutableCauses(object, before),
  ];
}

const keyCauses = (field: string, values: Values): readonly Cause[] =>
  Object.keys(values)
    .filter((key) => !KEY.test(key) || key.length > 253 || key.startsWith('..') || key === '.')
    .map((key) => {
      const rule = "a valid config key must consist of alphanumeric characters, '-', '_' or '.'";
      const examples =
        "(e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')";
      return invalidValue(`${field}[${key}]`, key, `${rule} ${examples}`);
    });

function immutableCauses(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  if (before === undefined || as<Data>(before).immutable !== true) return [];
  const [now, old] = [as<Data>(object), as<Data>(before)];
  const fields = (['immutable', 'data', 'binaryData'] as const).filter((field) => !deepEqual(now[field], old[field]));
  return fields.map((field) => forbiddenChange(field, 'field is immutable when `immutable` is set'));
}

const count = (object: KubeObject): number => {
  const { data = {}, binaryData = {} } = as<Data>(object);
  return Object.keys(data).length + Object.keys(binaryData).length;
};

export const configMapColumns: readonly Column[] = [NAME, number('Data', 'Number of keys.', count), AGE];
export const secretColumns: readonly Column[] = [
  NAME,
  text('Type', 'Type of the Secret.', (object) => as<Data>(object).type ?? ''),
  number('Data', 'Number of keys.', count),
  AGE,
];
