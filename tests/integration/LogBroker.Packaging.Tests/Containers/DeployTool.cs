namespace LogBroker.Packaging.Tests;

/// <summary>helm and docker-compose: from the PATH, or installed from conda-forge into <c>artifacts/tools</c>.</summary>
internal static class DeployTool
{
    internal static Task<Command> HelmAsync(params string[] args) => RunAsync("helm", "kubernetes-helm", args);

    internal static Task<Command> ComposeAsync(params string[] args) => RunAsync("docker-compose", "docker-compose>=2", args);

    private static async Task<Command> RunAsync(string name, string package, string[] args)
    {
        string prefix = Command.InRepository("artifacts/tools/" + name);
        string program = OnPath(name) ?? Path.Combine(prefix, "bin", name);
        if (!File.Exists(program))
        {
            Assert.SkipWhen(OnPath("micromamba") is null, $"needs {name} on the PATH, or micromamba to install it");
            await Command.OutputAsync("micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", package);
        }

        return await Command.RunAsync(program, args);
    }

    private static string? OnPath(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Select(place => Path.Combine(place, name)).FirstOrDefault(File.Exists);
}
