/** Training pods on real Kubernetes. The fleet of `murmur up` is deleted first, since they need the processor time. */
import { builtImage } from './built-image.ts';
import { removal } from './removal.ts';
import { servedCode } from './served-code.ts';
import { trainingPods } from './training-pods.ts';

removal();
builtImage();
servedCode();
trainingPods();
