"""Prints the accuracy on new rows of a pulled model of samples/code/flower."""

import sys

from spirals import task

import murmuration

_, accuracy = task.measure(murmuration.load_weights(sys.argv[1]), task.draw_rows(1000, seed=999))
print(accuracy)
