using System.Reflection;

namespace LogBroker.Server.Process;

/// <summary>The commit of this build. Only the program's assembly has it, so that a commit does not compile the libraries again.</summary>
internal static class ServerCommit
{
    /// <summary>The commit's hash, or "".</summary>
    public static string Text { get; } = typeof(ServerCommit).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+').ElementAtOrDefault(1) ?? "";
}
