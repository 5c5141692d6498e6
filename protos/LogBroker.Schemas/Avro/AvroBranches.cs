using System.Buffers;
using System.Globalization;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Finds the unions of a decoded record whose JSON alone would be encoded as another branch (G17). Each is known by its JSON Pointer.
/// </summary>
/// <param name="taken">The index of each union's branch, in the order of the payload.</param>
/// <param name="encoder">Chooses the branches, and limits the work for the whole record.</param>
internal sealed class AvroBranches(Queue<int> taken, AvroEncoder encoder)
{
    private readonly Dictionary<string, string> _found = [];

    /// <summary>True if a value of the type may have a union with a choice other than null.</summary>
    public static bool MayBeAmbiguous(AvroType root)
    {
        HashSet<AvroType> seen = [];
        Stack<AvroType> open = new([root]);
        while (open.TryPop(out AvroType? type))
        {
            if (HasChoice(type))
            {
                return true;
            }

            IEnumerable<AvroType> inner = type.Kind is AvroKind.Array or AvroKind.Map
                ? [type.Element]
                : type.Branches.Concat(type.Fields.Select(field => field.Type));
            foreach (AvroType next in inner.Where(seen.Add))
            {
                open.Push(next);
            }
        }

        return false;
    }

    /// <summary>Returns the full names of those branches by path. The JSON is what the payload was decoded to.</summary>
    /// <exception cref="SchemaMismatchException">It takes too many steps.</exception>
    public static Dictionary<string, string> Find(AvroType root, ReadOnlySpan<byte> payload, ReadOnlySpan<byte> json)
    {
        var value = JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = SchemaLimits.RecordDepthMax });
        var encoder = new AvroEncoder(new ArrayBufferWriter<byte>(), AvroEncoder.StepsFor(value));
        var branches = new AvroBranches(AvroDecoder.BranchesOf(root, payload), encoder);
        branches.Visit(root, value, "");
        return branches._found;
    }

    public static string PathOf(string parent, string name) =>
        $"{parent}/{name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}";

    public static string PathOf(string parent, int index) => string.Create(CultureInfo.InvariantCulture, $"{parent}/{index}");

    private static bool HasChoice(AvroType type) => type.Branches.Count(branch => branch.Kind != AvroKind.Null) > 1;

    private void Visit(AvroType type, JsonElement value, string path)
    {
        encoder.Spend(path.Length);
        switch (type.Kind)
        {
            case AvroKind.Union:
                int index = taken.Dequeue();
                if (HasChoice(type) && encoder.BranchFor(type, value) != index)
                {
                    _found[path] = type.Branches[index].FullName;
                }

                Visit(type.Branches[index], value, path);
                break;
            case AvroKind.Record:
                foreach ((AvroField field, JsonProperty member) in type.Fields.Zip(value.EnumerateObject()))
                {
                    Visit(field.Type, member.Value, PathOf(path, field.Name));
                }

                break;
            case AvroKind.Array:
                foreach ((int at, JsonElement item) in value.EnumerateArray().Index())
                {
                    Visit(type.Element, item, PathOf(path, at));
                }

                break;
            case AvroKind.Map:
                foreach (JsonProperty entry in value.EnumerateObject())
                {
                    Visit(type.Element, entry.Value, PathOf(path, entry.Name));
                }

                break;
        }
    }
}
