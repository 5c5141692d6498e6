"""values.py DIRECTORY FIRST_SEED SEEDS: DuckDB and pyarrow must return every drawn value from its export, and find it with a filter."""

import json
import math
import sys
from decimal import Decimal
from pathlib import Path
from random import Random

import duckdb
import pyarrow.compute as pc
import pyarrow.dataset as ds
import pyarrow.parquet as pq
import schema_texts
from command_line import logbroker
from drawn_types import NULL, Optional, Record, Scalar, draw_record, draw_type, record_value

LANGUAGES = {"avro": "avro", "protobuf": "protobuf", "json_schema": "json"}


def comparable(value):
    """NaN equals itself here, and the zeros differ."""
    match value:
        case float():
            return repr(value)
        case list():
            return [comparable(item) for item in value]
        case dict():
            return {key: comparable(item) for key, item in value.items()}
    return value


def next_version(random, language, first):
    """Removes a field, adds one, and widens those that can be."""
    fields = {name: getattr(drawn, "widened", None) or drawn for name, drawn in first.fields.items()}
    del fields[random.choice(list(fields))]
    return Record({**fields, "added": draw_type(random, language, 1, is_field=True)})


def produce(topic, language, random):
    """Returns the type of each column, and the values of each row."""
    first = draw_record(random, language, 0, 12)
    versions = [first, next_version(random, language, first)]
    logbroker("topic", "create", topic, "--partitions", 1)
    for record in versions:
        logbroker("schema", "register", topic, "-", "--type", LANGUAGES[language], stdin=getattr(schema_texts, language)(record))
    rows = []
    for version in [1, 2, 1]:
        drawn = [versions[version - 1].draw_fields(random) for _ in range(12)]
        lines = "".join(record_value(values, "").json + "\n" for values in drawn)
        logbroker("produce", topic, "--schema", topic, "--schema-version", version, stdin=lines)
        rows += drawn
    return first.fields | versions[1].fields, rows


def check_row(row, values, columns):
    for name in columns:
        assert comparable(row.get(name)) == comparable(values.get(name, NULL).read), (row["_offset"], name, row.get(name), values.get(name))
    assert row["_error"] is None, row
    assert (row["_json"] is None) == all(value.is_exact for value in values.values()), row
    if row["_json"] is not None:
        kept = json.loads(row["_json"], parse_float=Decimal)
        assert {name for name, value in values.items() if value is not NULL} <= kept.keys(), row


def check_duckdb(directory, columns, rows):
    database = duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False})
    database.execute(f"CREATE VIEW export AS FROM read_parquet('{directory}/*.parquet', union_by_name = true)")
    table = database.sql("FROM export ORDER BY _offset")
    types = dict(zip(table.columns, table.types, strict=True))
    for name, drawn in columns.items():
        assert types[name] == database.sqltype(drawn.sql), (types[name], drawn)
    read = [dict(zip(table.columns, row, strict=True)) for row in table.fetchall()]
    assert [row["_offset"] for row in read] == list(range(len(rows)))
    for row, values in zip(read, rows, strict=True):
        check_row(row, values, columns)
    for name, drawn in columns.items():
        operator = "=" if isinstance(drawn.inner if isinstance(drawn, Optional) else drawn, Scalar) else "IS NOT DISTINCT FROM"
        for literal in {values[name].sql for values in rows if values.get(name, NULL) is not NULL}:
            found = {offset for (offset,) in database.execute(f'SELECT _offset FROM export WHERE "{name}" {operator} {literal}').fetchall()}
            wanted = {offset for offset, values in enumerate(rows) if values.get(name, NULL).sql == literal}
            assert wanted <= found, f"{name} {operator} {literal[:200]} misses the offsets {wanted - found}"


def check_pyarrow(directory, columns, rows):
    offsets = []
    for file in sorted(directory.glob("*.parquet")):
        table = pq.read_table(file, page_checksum_verification=True)
        dataset = ds.dataset(file)
        for index, row in enumerate(table.to_pylist(maps_as_pydicts="strict")):
            offsets.append(row["_offset"])
            check_row(row, rows[row["_offset"]], columns)
            for name in (name for name in columns if not isinstance(row.get(name), None | list | dict)):
                is_nan = isinstance(row[name], float) and math.isnan(row[name])
                condition = pc.field(name).is_nan() if is_nan else pc.field(name) == table[name][index]
                found = dataset.to_table(["_offset"], filter=condition, use_threads=False)
                assert row["_offset"] in found["_offset"].to_pylist(), (file, name)
    assert offsets == list(range(len(rows)))


def main(work, first_seed, seeds):
    logbroker("schema", "config", "--compatibility", "none")
    for seed in range(first_seed, first_seed + seeds):
        for language in LANGUAGES:
            print(f"seed {seed}, {language}", flush=True)
            topic = f"{language}-{seed}"
            random = Random(topic)
            columns, rows = produce(topic, language, random)
            logbroker("topic", "export", topic, work / topic, "--file-size", random.choice(["1KiB", "8KiB", "1MiB"]))
            check_duckdb(work / topic, columns, rows)
            check_pyarrow(work / topic, columns, rows)


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]))
