/**
 * LSTM and GRU in ONNX, as a Scan over the steps. The operators LSTM and GRU of ONNX lack most activations, and can skip steps only
 * at the end of a sequence, while a mask may skip any.
 */

import type { OnnxValue } from '../../graph/index.ts';
import type { WeightedLayer } from './complete-graph.ts';
import { OnnxBuilder } from './onnx-builder.ts';
import { activate, type Converter, maskOf, valuesOf, weight } from './onnx-layer.ts';

/** Returns the next states, of which the first is the output. @param x the input of the step, times the kernel, plus the bias */
type Cell = (onnx: OnnxBuilder, layer: WeightedLayer, x: string, states: readonly string[]) => readonly string[];

const split = (onnx: OnnxBuilder, x: string, sizes: readonly number[]) =>
  onnx.multiple('Split', [x, onnx.ints(sizes)], sizes.length, { axis: 1 }) as [string, string, string, string];

/** `from + share * (to - from)`. */
const blend = (onnx: OnnxBuilder, from: string, to: string, share: string): string =>
  onnx.op('Add', [from, onnx.op('Mul', [share, onnx.op('Sub', [to, from])])]);

const lstm: Cell = (onnx, layer, x, [state = '', cell = '']) => {
  const { units, activation, recurrent_activation } = layer.config;
  const sums = onnx.op('Add', [x, onnx.op('MatMul', [state, weight(onnx, layer, 'recurrent_kernel')])]);
  const [input, forget, candidate, output] = split(onnx, sums, new Array(4).fill(units));
  const gated = (gate: string, value: string) => onnx.op('Mul', [activate(onnx, gate, recurrent_activation), value]);
  const next = onnx.op('Add', [gated(forget, cell), gated(input, activate(onnx, candidate, activation))]);
  return [gated(output, activate(onnx, next, activation)), next];
};

const gru: Cell = (onnx, layer, x, [state = '']) => {
  const { activation, recurrent_activation, reset_after } = layer.config;
  const units = layer.config.units as number;
  const kernel = weight(onnx, layer, 'recurrent_kernel');
  const thirds = (value: string) => split(onnx, value, [units, units, units]);
  // With `reset_after`, the second row of the bias belongs to the recurrent kernel.
  const bias = reset_after === true ? valuesOf(layer, 'bias')?.subarray(3 * units) : undefined;
  const [given, remembered] = [thirds(x), thirds(plus(onnx, onnx.op('MatMul', [state, kernel]), bias))];
  const gate = (i: 0 | 1) => activate(onnx, onnx.op('Add', [given[i], remembered[i]]), recurrent_activation);
  const [update, reset] = [gate(0), gate(1)];
  const kept =
    reset_after === true
      ? onnx.op('Mul', [reset, remembered[2]])
      : thirds(onnx.op('MatMul', [onnx.op('Mul', [reset, state]), kernel]))[2];
  return [blend(onnx, activate(onnx, onnx.op('Add', [given[2], kept]), activation), state, update)];
};

const plus = (onnx: OnnxBuilder, x: string, bias: Float32Array | undefined): string =>
  bias === undefined ? x : onnx.op('Add', [x, onnx.tensor('bias', [bias.length], bias)]);

export const recurrent: Converter = (onnx, layer, x) => {
  const { name, className, config, mask } = layer;
  const units = config.units as number;
  const [cell, stateCount, gates] = className === 'LSTM' ? [lstm, 2, 4 * units] : [gru, 1, 3 * units];

  const step = new OnnxBuilder(`${name}/step`);
  const value = (named: string, size: number): OnnxValue => ({ name: named, type: 'float32', shape: ['batch', size] });
  const states = Array.from({ length: stateCount }, () => step.name('state'));
  const [input, keep] = [step.name('input'), step.name('keep')];
  const next = cell(step, layer, input, states).map((state, i) =>
    mask === undefined ? state : blend(step, states[i] as string, state, keep),
  );
  const outputs = config.return_sequences === true ? [...next, step.op('Identity', next.slice(0, 1))] : next;
  const scanned = [value(input, gates), ...(mask === undefined ? [] : [value(keep, 1)])];
  const body = {
    name: `${name}/step`,
    nodes: step.nodes,
    initializers: step.initializers,
    inputs: [...states.map((state) => value(state, units)), ...scanned],
    outputs: outputs.map((output) => value(output, units)),
  };

  const bias = valuesOf(layer, 'bias')?.subarray(0, gates);
  const projected = plus(onnx, onnx.op('MatMul', [x, weight(onnx, layer, 'kernel')]), bias);
  const sequences = [projected, ...(mask === undefined ? [] : [maskOf(onnx, mask)])];
  const sides = onnx.op('Concat', [onnx.op('Shape', [x], { end: 1 }), onnx.ints([units])], { axis: 0 });
  const zeros = onnx.op('ConstantOfShape', [sides]);
  const results = onnx.multiple(
    'Scan',
    [...states.map(() => zeros), ...sequences.map((sequence) => onnx.transpose(sequence, [1, 0, 2]))],
    outputs.length,
    {
      body: { graph: body },
      num_scan_inputs: sequences.length,
      scan_input_directions: { ints: sequences.map(() => Number(config.go_backwards)) },
    },
  );
  return config.return_sequences === true
    ? onnx.transpose(results.at(-1) as string, [1, 0, 2])
    : (results[0] as string);
};
