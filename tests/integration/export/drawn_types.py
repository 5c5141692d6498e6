"""Draws types and values. A value has the JSON that is produced, what a reader must return, and its literal in DuckDB's SQL."""

import base64
import datetime as dt
import json
import math
import struct
import uuid
from dataclasses import dataclass, field
from decimal import Decimal

EPOCH = dt.datetime(1970, 1, 1, tzinfo=dt.UTC)
DAY_MICROS = 86_400_000_000

# U+FF21 sorts after an emoji in UTF-16, and before it in UTF-8.
TEXTS = ["", "a", "Müller", "\uff21", "😀", "😀😀", "\ue000", 'q"\\\n\t', "\0", "null", "NaN", "z" * 5000]


@dataclass
class Value:
    json: str
    read: object
    sql: str
    is_exact: bool = True


NULL = Value("null", None, "NULL")


def text_value(text, json_text=None):
    return Value(json_text or json.dumps(text), text, f"decode(unhex('{text.encode().hex()}'))")


@dataclass
class Scalar:
    sql: str
    draw: object
    avro: object = None
    protobuf: str = None
    json_schema: object = None
    widened: "Scalar" = None


def integer(sql, low, high, **schemas):
    def draw(random):
        number = random.choice([low, high, 0, 1, random.randint(low, high), random.randint(max(low, -99), 99)])
        return Value(str(number), number, f"'{number}'::{sql}")

    return Scalar(sql, draw, **schemas)


def floating(sql, code, **schemas):
    def draw(random):
        bits = struct.unpack(code, random.randbytes(struct.calcsize(code)))[0]
        number = random.choice([math.nan, math.inf, -math.inf, -0.0, 0.1, bits, bits])
        number = struct.unpack(code, struct.pack(code, number))[0]
        text = json.dumps(number)
        return Value(text if math.isfinite(number) else f'"{text}"', number, f"'{number!r}'::{sql}")

    return Scalar(sql, draw, **schemas)


def draw_json_number(random):
    text = random.choice(["1234567890123456.78", "0.1", "1e3", "-2.50", "9007199254740993", repr(random.random()), "0"])
    return Value(text, float(text), f"'{float(text)!r}'::DOUBLE", Decimal(repr(float(text))) == Decimal(text))


def decimal_text(random, precision, scale):
    largest = 10**precision - 1
    return format(Decimal(f"{random.choice([largest, -largest, 0, 1, random.randint(-largest, largest)])}e-{scale}"), "f")


def decimal(precision, scale, drawn_digits=None, **schemas):
    def draw(random):
        text = decimal_text(random, drawn_digits or precision, scale)
        return Value(text, Decimal(text), f"'{text}'::DECIMAL({precision},{scale})")

    return Scalar(f"DECIMAL({precision},{scale})", draw, **schemas)


def avro_decimal(precision, scale):
    return {"type": "bytes", "logicalType": "decimal", "precision": precision, "scale": scale}


def draw_long_decimal(random):
    text = decimal_text(random, 50, 10)
    return text_value(text, text)


def draw_duration(random):
    text = decimal_text(random, 20, 9)
    return Value(f'"{text}s"', Decimal(text), f"'{text}'::DECIMAL(21,9)")


def draw_bytes(random):
    data = random.choice([b"", b"\xff", b"\0", random.randbytes(20)])
    return Value(f'"{base64.b64encode(data).decode()}"', data, f"unhex('{data.hex()}')")


def draw_boolean(random):
    value = random.random() < 0.5
    return Value(json.dumps(value), value, json.dumps(value))


def draw_date(random):
    day = dt.date.fromordinal(random.choice([2, dt.date.max.toordinal() - 1, random.randint(2, 800_000)]))
    return Value(f'"{day.isoformat()}"', day, f"DATE '{day.isoformat()}'")


def draw_time(random):
    time = (EPOCH + dt.timedelta(microseconds=random.choice([0, DAY_MICROS - 1, random.randrange(DAY_MICROS)]))).time()
    return Value(f'"{time.isoformat()}"', time, f"TIME '{time.isoformat()}'")


def timestamp(places, is_utc, **schemas):
    sql = "TIMESTAMPTZ" if is_utc else "TIMESTAMP"

    def draw(random):
        micros = random.choice([0, -1000, random.randint(-(10**15), 8 * 10**15)])
        time = EPOCH + dt.timedelta(microseconds=micros - micros % 1000 if places == 3 else micros)
        local = time.replace(tzinfo=None)
        nanos = random.choice(["", "000", "001", "999"]) if places == 9 else ""
        text = local.isoformat(timespec="milliseconds" if places == 3 else "microseconds") + nanos + ("Z" if is_utc else "")
        read = time if is_utc else local
        return Value(f'"{text}"', read, f"{sql} '{read.isoformat()}'", not nanos.strip("0"))

    return Scalar(sql, draw, **schemas)


def json_text(choices, **schemas):
    def draw(random):
        text = random.choice(choices)
        return text_value(text, text)

    return Scalar("VARCHAR", draw, **schemas)


def logical(avro_type, name):
    return {"type": avro_type, "logicalType": name}


def named(avro_type, **keys):
    """The name is filled in where the type is used."""
    return {"type": avro_type, "name": "NAME", **keys}


TEXT = Scalar("VARCHAR", lambda r: text_value(r.choice(TEXTS)), "string", "string", {"type": "string"})
BOOLEAN = Scalar("BOOLEAN", draw_boolean, "boolean", "bool", {"type": "boolean"})
LONG = integer("BIGINT", -(2**63), 2**63 - 1, avro="long", protobuf="int64", json_schema={"type": "integer"})
ULONG = integer("UBIGINT", 0, 2**64 - 1, protobuf="uint64")
DOUBLE = floating("DOUBLE", "d", avro="double", protobuf="double")
MICROS = timestamp(6, True, avro=logical("long", "timestamp-micros"))
WIDE_DECIMAL = decimal(38, 4, avro=avro_decimal(38, 4))
NODE = named("record", fields=[{"name": "next", "type": ["null", "NAME"]}])
SCALARS = [
    TEXT,
    TEXT,
    BOOLEAN,
    LONG,
    ULONG,
    DOUBLE,
    MICROS,
    WIDE_DECIMAL,
    integer("INTEGER", -(2**31), 2**31 - 1, avro="int", protobuf="int32", widened=LONG),
    integer("INTEGER", -(2**31), 2**31 - 1, protobuf="sint32"),
    integer("UINTEGER", 0, 2**32 - 1, protobuf="uint32", widened=ULONG),
    integer("UBIGINT", 0, 2**64 - 1, protobuf="fixed64"),
    integer("BIGINT", -(2**63), 2**63 - 1, protobuf="google.protobuf.Int64Value"),
    floating("FLOAT", "f", avro="float", protobuf="float", widened=DOUBLE),
    Scalar("DOUBLE", draw_json_number, json_schema={"type": "number"}),
    decimal(18, 2, avro=avro_decimal(18, 2), widened=WIDE_DECIMAL),
    decimal(5, 5, avro=avro_decimal(5, 5)),
    decimal(38, 9, protobuf="confluent.type.Decimal"),
    decimal(38, 2, drawn_digits=18, json_schema={"type": "number", "multipleOf": 0.01}),
    Scalar("VARCHAR", draw_long_decimal, avro=avro_decimal(50, 10)),
    Scalar("DECIMAL(21,9)", draw_duration, protobuf="google.protobuf.Duration"),
    Scalar("BLOB", draw_bytes, "bytes", "bytes"),
    Scalar("VARCHAR", lambda r: text_value(str(uuid.UUID(bytes=r.randbytes(16)))), named("fixed", size=16, logicalType="uuid")),
    Scalar("VARCHAR", lambda r: text_value(r.choice("AB")), named("enum", symbols=["A", "B"]), "Letter", {"enum": ["A", "B"]}),
    Scalar("DATE", draw_date, logical("int", "date"), json_schema={"type": "string", "format": "date"}),
    Scalar("TIME", draw_time, logical("long", "time-micros")),
    timestamp(3, True, avro=logical("long", "timestamp-millis"), widened=MICROS),
    timestamp(6, False, avro=logical("long", "local-timestamp-micros")),
    timestamp(
        9,
        True,
        avro=logical("long", "timestamp-nanos"),
        protobuf="google.protobuf.Timestamp",
        json_schema={"type": "string", "format": "date-time"},
    ),
    json_text(['"a"', "1", '{"a":[true,"😀"]}'], protobuf="google.protobuf.Value", json_schema={}),
    json_text(['"a"', "1"], avro=["string", "long"], json_schema={"type": ["string", "integer"]}),
    Scalar(
        "STRUCT(next VARCHAR)",
        lambda r: Value('{"next":{"next":null}}', {"next": '{"next":null}'}, """{next: '{"next":null}'}"""),
        avro=NODE,
    ),
]


@dataclass
class Optional:
    inner: object

    @property
    def sql(self):
        return self.inner.sql

    def draw(self, random):
        return NULL if random.random() < 0.3 else self.inner.draw(random)


@dataclass
class List:
    element: object

    @property
    def sql(self):
        return f"{self.element.sql}[]"

    def draw(self, random):
        items = [self.element.draw(random) for _ in range(random.randint(0, 3))]
        return Value(
            f"[{','.join(item.json for item in items)}]",
            [item.read for item in items],
            f"[{','.join(item.sql for item in items)}]::{self.sql}",
            all(item.is_exact for item in items),
        )


@dataclass
class Map:
    key: Scalar
    element: object

    @property
    def sql(self):
        return f"MAP({self.key.sql}, {self.element.sql})"

    def draw(self, random):
        keys = {key.read: key for key in (self.key.draw(random) for _ in range(random.randint(0, 3)))}.values()
        entries = [(key, self.element.draw(random)) for key in keys]
        return Value(
            "{" + ",".join(f"{key.json if self.key is TEXT else json.dumps(key.json)}:{value.json}" for key, value in entries) + "}",
            {key.read: value.read for key, value in entries},
            f"MAP([{','.join(key.sql for key in keys)}], [{','.join(value.sql for _, value in entries)}])::{self.sql}",
            all(value.is_exact for _, value in entries),
        )


@dataclass
class Record:
    fields: dict = field(default_factory=dict)

    @property
    def sql(self):
        return "STRUCT(" + ", ".join(f'"{name}" {inner.sql}' for name, inner in self.fields.items()) + ")"

    def draw_fields(self, random):
        return {name: inner.draw(random) for name, inner in self.fields.items()}

    def draw(self, random):
        return record_value(self.draw_fields(random), self.sql)


def record_value(values, sql):
    return Value(
        "{" + ",".join(f"{json.dumps(name)}:{value.json}" for name, value in values.items()) + "}",
        {name: value.read for name, value in values.items()},
        "{" + ",".join(f'"{name}":{value.sql}' for name, value in values.items()) + f"}}::{sql}",
        all(value.is_exact for value in values.values()),
    )


def draw_scalar(random, language):
    return random.choice([scalar for scalar in SCALARS if getattr(scalar, language) is not None])


def draw_type(random, language, depth, is_field):
    """Protobuf has neither nulls nor collections within a collection, and Avro has no union within a union."""
    may_nest = is_field or language != "protobuf"
    choice = random.random() if depth < 3 else 0
    if choice < 0.6 or (choice < 0.85 and not may_nest):
        inner = draw_scalar(random, language)
        if isinstance(inner.avro, list) or inner.protobuf == "google.protobuf.Value":
            return inner
    elif choice < 0.75:
        inner = List(draw_type(random, language, depth + 1, is_field=False))
    elif choice < 0.85:
        key = random.choice([TEXT, LONG, ULONG, BOOLEAN]) if language == "protobuf" else TEXT
        inner = Map(key, draw_type(random, language, depth + 1, is_field=False))
    else:
        inner = draw_record(random, language, depth + 1, random.randint(1, 3))
    may_be_null = language != "protobuf" or (is_field and not isinstance(inner, List | Map))
    return Optional(inner) if may_be_null and random.random() < 0.4 else inner


def draw_record(random, language, depth, count):
    names = ["größe 😀", "a.b", "x-y", "select"] if language == "json_schema" else ["offset", "value", "key", "list"]
    names = [*random.sample(names, 1), *(f"f{index}" for index in range(count - 1))]
    return Record({name: draw_type(random, language, depth, is_field=True) for name in names})
