using System.Reflection;
using System.Text.RegularExpressions;
using PublicApiGenerator;

namespace LogBroker.Features.Tests.Released;

/// <summary>
/// The public API of an assembly as entries that can be compared one by one: each type, each of its bases and interfaces, and each member
/// with its signature, default values, constants and numbers of enums. Types that protoc generated are left out, because
/// <see cref="ProtoFiles"/> covers them.
/// </summary>
internal static partial class PublicApi
{
    public static IEnumerable<string> Of(Assembly assembly)
    {
        var options = new ApiGeneratorOptions
        {
            IncludeAssemblyAttributes = false,
            DenyNamespacePrefixes = [],
            ExcludeTypes = ProtoFiles.GeneratedTypes(assembly),
        };
        string[] lines = [.. assembly.GeneratePublicApi(options).Split('\n').Select(l => l.Trim()).Where(l => l.Length > 0)];
        var around = new Stack<string>();
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i];
            if (line == "}")
            {
                around.Pop();
            }
            else if (i + 1 < lines.Length && lines[i + 1] == "{")
            {
                i++;
                string name = ContainerName().Match(line).Groups[1].Value;
                around.Push(around.Count == 0 ? name : $"{around.Peek()}.{name}");
                foreach (string entry in line.StartsWith("namespace ", StringComparison.Ordinal) ? [] : OfHeader(around.Peek(), line))
                {
                    yield return entry;
                }
            }
            else if (!line.StartsWith('['))
            {
                yield return $"{around.Peek()}: {line.TrimEnd(',', ';').Replace(" { }", "", StringComparison.Ordinal)}";
            }
        }
    }

    /// <summary>Each base type and interface is a separate entry, so a type can gain interfaces but not lose them.</summary>
    private static IEnumerable<string> OfHeader(string type, string line)
    {
        Match parts = TypeHeader().Match(line);
        yield return $"{type}: {parts.Groups["kind"].Value}{parts.Groups["where"].Value}";
        foreach (string parent in TopLevelComma().Split(parts.Groups["parents"].Value).Where(p => p.Length > 0))
        {
            yield return $"{type}: is {parent}";
        }
    }

    [GeneratedRegex(@"(?:namespace|class|struct|interface|enum) ([\w@.]+(?:<[^>]*>)?)")]
    private static partial Regex ContainerName();

    [GeneratedRegex(@"^(?<kind>.*?)(?: : (?<parents>.*?))?(?<where>\s+where .*)?$")]
    private static partial Regex TypeHeader();

    // A comma that is not inside the angle brackets of a generic type.
    [GeneratedRegex(@", (?=(?:[^<>]|<(?:[^<>]|<(?:[^<>]|<[^<>]*>)*>)*>)*$)")]
    private static partial Regex TopLevelComma();
}
