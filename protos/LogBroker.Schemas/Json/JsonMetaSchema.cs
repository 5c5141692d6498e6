namespace LogBroker.Schemas;

/// <summary>Stands for the meta-schemas of json-schema.org, which are never fetched. It allows what any of the drafts allows.</summary>
internal static class JsonMetaSchema
{
    private const string Text = """
        {
          "type": ["object", "boolean"],
          "$defs": {
            "list": {"type": "array", "minItems": 1, "items": {"$ref": "#"}},
            "names": {"type": "array", "uniqueItems": true, "items": {"type": "string"}},
            "kind": {"enum": ["null", "boolean", "object", "array", "string", "integer", "number"]}
          },
          "patternProperties": {
            "^(not|if|then|else|contains|propertyNames|(additional|unevaluated)(Items|Properties))$": {"$ref": "#"},
            "^(allOf|anyOf|oneOf|prefixItems)$": {"$ref": "#/$defs/list"},
            "^(properties|patternProperties|dependentSchemas|definitions|[$]defs)$":
              {"type": "object", "additionalProperties": {"$ref": "#"}},
            "^(min|max)(Length|Items|Properties|Contains)$": {"type": "integer", "minimum": 0},
            "^(min|max)imum$": {"type": "number"},
            "^exclusiveM(in|ax)imum$": {"type": ["number", "boolean"]},
            "^([$](id|schema|ref|anchor|dynamicRef|dynamicAnchor|comment)|title|description|pattern|format)$": {"type": "string"},
            "^(uniqueItems|readOnly|writeOnly|deprecated)$": {"type": "boolean"},
            "^(enum|examples)$": {"type": "array"}
          },
          "properties": {
            "type": {"anyOf": [{"$ref": "#/$defs/kind"}, {"$ref": "#/$defs/names", "minItems": 1, "items": {"$ref": "#/$defs/kind"}}]},
            "items": {"anyOf": [{"$ref": "#"}, {"$ref": "#/$defs/list"}]},
            "multipleOf": {"type": "number", "exclusiveMinimum": 0},
            "required": {"$ref": "#/$defs/names"},
            "dependentRequired": {"type": "object", "additionalProperties": {"$ref": "#/$defs/names"}},
            "dependencies": {"type": "object", "additionalProperties": {"anyOf": [{"$ref": "#"}, {"$ref": "#/$defs/names"}]}}
          }
        }
        """;

    public static JsonRules Rules => field ??= JsonRulesParser.ParseForValues(new JsonSchemaFile(JsonInput.ParseSchema(Text), []));
}
