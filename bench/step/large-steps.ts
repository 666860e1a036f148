import { median } from '../figures.ts';
import { type FigureName, type Row, row } from './figures.ts';
import { PythonPeer, type Task } from './python-peer.ts';
import { CLASSES, layer, ROWS, stepper } from './stepper.ts';

const TENSORFLOW = { name: 'tensorflow-cpu', version: '2.22.0', modules: 'tensorflow' } as const;

interface LargeTask extends Task {
  readonly name: FigureName;
  readonly layers: readonly object[];
  readonly detail: string;
}

const dense = (units: number) => layer('Dense', { units, activation: 'relu' });
const classes = layer('Dense', { units: CLASSES, activation: 'softmax' });
const image = (side: number, channels: number): readonly object[] => [
  layer('Reshape', { target_shape: [side, side, channels] }),
  ...[32, 64].flatMap((filters) => [
    layer('Conv2D', { filters, kernel_size: 3, activation: 'relu' }),
    layer('MaxPooling2D'),
  ]),
  layer('Flatten'),
  dense(128),
  classes,
];

const TASKS: readonly LargeTask[] = [
  {
    name: 'large_dense_steps_s',
    columns: 784,
    steps: 4,
    layers: [dense(1024), dense(1024), classes],
    detail: '784 inputs, 1024 and 1024 units',
  },
  {
    name: 'large_images_28_steps_s',
    columns: 28 * 28,
    steps: 2,
    layers: image(28, 1),
    detail: '28 x 28 pixels, convolutions with 32 and 64 filters, 128 units',
  },
  {
    name: 'large_images_64_steps_s',
    columns: 64 * 64 * 3,
    steps: 1,
    layers: image(64, 3),
    detail: '64 x 64 pixels in colour, the same layers',
  },
];

/** Mini-batches of larger models per second of CPU time, compared with TensorFlow for Python on one thread. */
export async function largeSteps(rounds: number): Promise<readonly Row[]> {
  const peer = new PythonPeer(TENSORFLOW, 'tensorflow_peer.py');
  try {
    const rows: Row[] = [];
    for (const task of TASKS) {
      const ours = await stepper(task, task.layers);
      const found: (readonly [number, number])[] = [];
      // The first round is a warm-up, in which the code is compiled.
      for (let turn = 0; turn <= rounds; turn++) found.push([ours(), await peer.speed(task, ROWS)]);
      const [own, theirs] = [0, 1].map((who) => median(found.slice(1).map((each) => each[who] ?? Number.NaN)));
      const beside = { name: 'TensorFlow', value: theirs ?? Number.NaN };
      rows.push(row(task.name, own ?? Number.NaN, 'steps/s', task.detail, beside));
    }
    return rows;
  } finally {
    peer.close();
  }
}
