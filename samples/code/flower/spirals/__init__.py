"""A Flower app that tells three spirals apart. Nothing in it refers to Murmuration."""
