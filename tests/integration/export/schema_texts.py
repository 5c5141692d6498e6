"""Writes a drawn record in each schema language."""

import itertools
import json

from drawn_types import List, Map, Optional, Record

PROTO_IMPORTS = ["confluent/type/decimal", *(f"google/protobuf/{name}" for name in ["duration", "struct", "timestamp", "wrappers"])]


def avro(record):
    numbers = itertools.count()

    def write(drawn):
        match drawn:
            case Optional(inner):
                return ["null", write(inner)]
            case List(element):
                return {"type": "array", "items": write(element)}
            case Map(_, element):
                return {"type": "map", "values": write(element)}
            case Record(fields):
                return {"type": "record", "name": f"T{next(numbers)}", "fields": [{"name": n, "type": write(t)} for n, t in fields.items()]}
        return json.loads(json.dumps(drawn.avro).replace("NAME", f"T{next(numbers)}"))

    return json.dumps(write(record))


def protobuf(record):
    messages = []

    def write(drawn):
        match drawn:
            case Optional(inner):
                return f"optional {write(inner)}"
            case List(element):
                return f"repeated {write(element)}"
            case Map(key, element):
                return f"map<{write(key)}, {write(element)}>"
            case Record(fields):
                index = len(messages)
                messages.append("")
                lines = " ".join(f"{write(inner)} {name} = {number};" for number, (name, inner) in enumerate(fields.items(), 1))
                messages[index] = f"message T{index} {{ {lines} }}"
                return f"T{index}"
        return drawn.protobuf

    write(record)
    imports = [f'import "{name}.proto";' for name in PROTO_IMPORTS]
    return "\n".join(['syntax = "proto3";', *imports, *messages, "enum Letter { A = 0; B = 1; }"])


def json_schema(record):
    def write(drawn):
        match drawn:
            case Optional(inner):
                return {"oneOf": [{"type": "null"}, write(inner)]}
            case List(element):
                return {"type": "array", "items": write(element)}
            case Map(_, element):
                return {"type": "object", "additionalProperties": {"allOf": [write(element)]}}
            case Record(fields):
                return {"type": "object", "properties": {name: write(inner) for name, inner in fields.items()}}
        return drawn.json_schema

    return json.dumps(write(record))
