"""Measures Tantivy for text.ts. It answers each line of JSON with one:

{"add": [documents]} adds them, {"commit": true} makes them searchable, and {"queries": [texts]} returns the milliseconds of one query.
As in Basalt, all words must occur, in either field or by their stems, and a result has the count and the keys of the best ten.
"""
import json
import sys
import tempfile
import time

import tantivy

builder = tantivy.SchemaBuilder()
builder.add_text_field("key", stored=True, tokenizer_name="raw")
for name in ("title", "body"):
    builder.add_text_field(name, tokenizer_name="en_stem")

with tempfile.TemporaryDirectory() as folder:
    index = tantivy.Index(builder.build(), path=folder)
    writer = None
    for line in sys.stdin:
        question, answer = json.loads(line), tantivy.__version__
        if "add" in question:
            writer = writer or index.writer()
            for document in question["add"]:
                writer.add_document(tantivy.Document(**document))
        elif "commit" in question:
            writer.commit()
            writer.wait_merging_threads()
            writer = None
            index.reload()
        else:
            searcher = index.searcher()
            start = time.perf_counter()
            for text in question["queries"]:
                query = index.parse_query(" ".join(f"+{word}" for word in text.split()), ["title", "body"])
                keys = [searcher.doc(address)["key"] for _, address in searcher.search(query, 10, count=True).hits]
                assert keys, text
            answer = 1000 * (time.perf_counter() - start) / len(question["queries"])
        print(json.dumps(answer), flush=True)
