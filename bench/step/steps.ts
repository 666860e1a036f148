import { median, round } from '../figures.ts';
import { type FigureName, type Row, row } from './figures.ts';
import { PythonPeer, type Task } from './python-peer.ts';
import { CLASSES, layer, ROWS, stepper } from './stepper.ts';

const NUMPY = { name: 'numpy', version: '2.4.6', modules: 'numpy' } as const;
/** This layer has no effect, but makes TensorFlow.js compute the model. */
const DROPOUT = layer('Dropout', { rate: 0 });

interface SmallTask extends Task {
  readonly name: FigureName;
  /** Units of the hidden layer; null: two convolutions instead. */
  readonly hidden: number | null;
}

const TASKS: readonly SmallTask[] = [
  { name: 'dense_32_steps_s', columns: 64, hidden: 32, steps: 500 },
  { name: 'dense_128_steps_s', columns: 784, hidden: 128, steps: 40 },
  { name: 'dense_1024_steps_s', columns: 784, hidden: 1024, steps: 6 },
  { name: 'convolution_steps_s', columns: 64, hidden: null, steps: 50 },
  { name: 'convolution_28_steps_s', columns: 784, hidden: null, steps: 6 },
];

/** Mini-batches per second of CPU time, compared with NumPy. The programs take turns, since other load may slow down the machine. */
export async function steps(rounds: number): Promise<readonly Row[]> {
  const peer = new PythonPeer(NUMPY, 'peer.py');
  try {
    const rows: Row[] = [];
    for (const task of TASKS) {
      const layers = layersOf(task);
      const ours = await stepper(task, layers);
      const tensorFlow = await stepper(task, [DROPOUT, ...layers]);
      const found: Readonly<Record<'ours' | 'numPy' | 'tensorFlow', number>>[] = [];
      // The first round is a warm-up, in which the code is compiled.
      for (let turn = 0; turn <= rounds; turn++) {
        found.push({ ours: ours(), numPy: await peer.speed(task, ROWS), tensorFlow: tensorFlow() });
      }
      const of = (who: keyof (typeof found)[0]): number => median(found.slice(1).map((each) => each[who]));
      const detail = `${task.columns} inputs, ${task.hidden ?? 'two convolutions'}; TensorFlow.js: ${round(of('tensorFlow'))}`;
      rows.push(row(task.name, of('ours'), 'steps/s', detail, { name: 'NumPy', value: of('numPy') }));
    }
    return rows;
  } finally {
    peer.close();
  }
}

/** Without a hidden layer, these are the layers of the preset cnn. */
export function layersOf({ columns, hidden }: Pick<SmallTask, 'columns' | 'hidden'>): readonly object[] {
  const classes = layer('Dense', { units: CLASSES, activation: 'softmax' });
  if (hidden !== null) return [layer('Dense', { units: hidden, activation: 'relu' }), classes];
  const side = Math.sqrt(columns);
  const convolution = (filters: number) =>
    layer('Conv2D', { filters, kernel_size: 3, padding: 'same', activation: 'relu' });
  const pooling = layer('MaxPooling2D');
  const image = layer('Reshape', { target_shape: [side, side, 1] });
  return [image, convolution(8), pooling, convolution(16), pooling, layer('Flatten'), classes];
}
