import type { Tensor } from '@tensorflow/tfjs-core';
import type { Forward, Pass } from './forward-pass.ts';

/** The next states, of which the first is the output. @param x the input of the step, times the kernel, plus the bias */
type Cell = (x: Tensor, states: readonly Tensor[], dropped: Tensor) => readonly Tensor[];

/** Long short-term memory. The gates are in the order of Keras: input, forget, cell, output. */
export const lstm: Forward = (sequences, pass) => {
  const { core, weights, activate } = pass;
  const gate = (x: Tensor): Tensor => activate(x, 'recurrent_activation');
  return unroll(sequences, pass, { states: 2, bias: weights.bias }, (x, [, cell], dropped) => {
    const sums = core.add(x, core.matMul(dropped, weights.recurrent_kernel as Tensor));
    const [input, forget, candidate, output] = core.split(sums, 4, 1) as [Tensor, Tensor, Tensor, Tensor];
    const next = core.add(core.mul(gate(forget), cell as Tensor), core.mul(gate(input), activate(candidate)));
    return [core.mul(gate(output), activate(next)), next];
  });
};

/** Gated recurrent unit. The gates are update, reset and candidate. With `reset_after`, the reset gate follows the multiplication. */
export const gru: Forward = (sequences, pass) => {
  const { core, config, weights, activate } = pass;
  const sizes = [2 * (config.units as number), config.units as number];
  const parts = (x: Tensor) => core.split(x, sizes, x.rank - 1) as [Tensor, Tensor];
  const [gateKernel, candidateKernel] = parts(weights.recurrent_kernel as Tensor);
  const [bias, recurrentBias] = config.reset_after && weights.bias ? core.unstack(weights.bias) : [weights.bias];
  const [gateBias, candidateBias] = recurrentBias === undefined ? [] : parts(recurrentBias);
  return unroll(sequences, pass, { states: 1, bias }, (x, [state], dropped) => {
    const [gateInput, candidateInput] = parts(x);
    const sums = core.add(gateInput, plus(core, core.matMul(dropped, gateKernel), gateBias));
    const [update, reset] = core.split(activate(sums, 'recurrent_activation'), 2, 1) as [Tensor, Tensor];
    const remembered = config.reset_after
      ? core.mul(reset, plus(core, core.matMul(dropped, candidateKernel), candidateBias))
      : core.matMul(core.mul(reset, dropped), candidateKernel);
    const candidate = activate(core.add(candidateInput, remembered));
    return [core.add(candidate, core.mul(update, core.sub(state as Tensor, candidate)))];
  });
};

const plus = (core: Pass['core'], x: Tensor, bias: Tensor | undefined): Tensor =>
  bias === undefined ? x : core.add(x, bias);

/** Runs a cell over [batch, steps, features]. All steps are multiplied by the kernel at once, and have the same dropout. */
function unroll(
  sequences: Tensor,
  { core, config, weights, isTraining, mask, dropoutMask }: Pass,
  { states: count, bias }: { readonly states: number; readonly bias: Tensor | undefined },
  cell: Cell,
): Tensor {
  const [batch = 1, steps = 1, features = 1] = sequences.shape;
  const units = config.units as number;
  const dropping = (shape: number[], rate: number): ((x: Tensor) => Tensor) => {
    const factors = isTraining && rate > 0 ? dropoutMask(shape, rate) : undefined;
    return (x) => (factors === undefined ? x : core.mul(x, factors));
  };
  const dropInput = dropping([batch, 1, features], config.dropout as number);
  const dropState = dropping([batch, units], config.recurrent_dropout as number);
  const rows = core.reshape(core.transpose(dropInput(sequences), [1, 0, 2]), [steps * batch, features]);
  const inputs = core.split(plus(core, core.matMul(rows, weights.kernel as Tensor), bias), steps);
  const kept = mask === undefined ? [] : core.unstack(mask, 1);
  const outputs: Tensor[] = [];
  let states: readonly Tensor[] = Array.from({ length: count }, () => core.zeros([batch, units]));
  for (let nth = 0; nth < steps; nth++) {
    const step = config.go_backwards ? steps - 1 - nth : nth;
    const [before, keep] = [states, kept[step]];
    states = core.tidy(() =>
      cell(inputs[step] as Tensor, before, dropState(before[0] as Tensor)).map((state, i) => {
        const old = before[i] as Tensor;
        return keep === undefined ? state : core.add(old, core.mul(keep, core.sub(state, old)));
      }),
    );
    outputs.push(states[0] as Tensor);
  }
  return config.return_sequences ? core.stack(outputs, 1) : (states[0] as Tensor);
}
