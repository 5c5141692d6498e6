using System.Text.Json;

namespace LogBroker.Packaging.Tests;

/// <summary>Builds the image of deploy/Containerfile without a container engine. This machine stands in for the first stage.</summary>
/// <param name="Root">The files.</param>
/// <param name="Instructions">The instructions of the last stage: the words after each keyword.</param>
internal sealed record Image(string Root, ILookup<string, string> Instructions)
{
    /// <summary>The image's default settings, with a volume like one that a container engine creates.</summary>
    internal async Task<ContainerSpec> SpecAsync(string volumes)
    {
        string path = Instructions["VOLUME"].Single();
        await Command.OutputAsync("cp", "-a", Root + path, volumes);
        return new ContainerSpec(
            Root,
            Instructions["USER"].Single(),
            Instructions["WORKDIR"].Single(),
            ListIn("ENTRYPOINT"),
            Instructions["ENV"].Single().Split(' ', StringSplitOptions.RemoveEmptyEntries),
            [(Path.Combine(volumes, Path.GetFileName(path)), path)]);
    }

    internal static async Task<Image> BuildAsync(string archives, string version, string root)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/etc/debian_version"), "needs root on Debian");
        await Command.OutputAsync(Command.InRepository("deploy/image/gather.sh"), archives, version, root);
        string[] lines = (await File.ReadAllTextAsync(Command.InRepository("deploy/Containerfile")))
            .Replace("\\\n", " ", StringComparison.Ordinal).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return new Image(root, lines.SkipWhile(line => line != "FROM scratch").Select(line => line.Split(' ', 2))
            .ToLookup(words => words[0], words => words[1]));
    }

    /// <summary>The command of an instruction, which must be a list: there is no shell to run another form.</summary>
    internal string[] ListIn(string keyword)
    {
        string words = Instructions[keyword].Single();
        return JsonSerializer.Deserialize<string[]>(words[words.IndexOf('[', StringComparison.Ordinal)..])!;
    }
}
