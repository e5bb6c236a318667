"""Measures Faiss's HNSW for vectors.ts, and finds the true neighbours. Prints a line of JSON.
Then, for each line of its input, it runs all queries, and prints the milliseconds of one.

Arguments: the folder of the images, the numbers of vectors and queries, M, the breadths of build and search, and the filter's modulus.
"""
import gzip
import json
import sys
import time

import faiss
import numpy

folder = sys.argv[1]
count, query_count, links, build_breadth, search_breadth, modulus = map(int, sys.argv[2:])


def images(name, most):
    pixels = numpy.frombuffer(gzip.open(f"{folder}/{name}-images-idx3-ubyte.gz").read(), numpy.uint8, offset=16)
    return pixels.reshape(-1, 784)[:most].astype(numpy.float32)


vectors, queries = images("train", count), images("t10k", query_count)
graph = faiss.IndexHNSWFlat(784, links)
graph.hnsw.efConstruction, graph.hnsw.efSearch = build_breadth, search_breadth
start = time.perf_counter()
graph.add(vectors)
built = time.perf_counter()


def search():
    return [graph.search(query[None], 10)[1][0].tolist() for query in queries]


print(json.dumps({
    "version": faiss.__version__,
    "buildMs": 1000 * (built - start),
    "found": search(),
    "nearest": faiss.knn(queries, vectors, 10)[1].tolist(),
    "nearestFiltered": (faiss.knn(queries, vectors[::modulus].copy(), 10)[1] * modulus).tolist(),
}), flush=True)
for _ in sys.stdin:
    start = time.perf_counter()
    search()
    print(1000 * (time.perf_counter() - start) / len(queries), flush=True)
