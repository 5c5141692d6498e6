using System.Reflection;

namespace LogBroker.Server.Configuration;

/// <summary>The version of this build.</summary>
public static class ServerVersion
{
    /// <summary>Major.minor.patch.</summary>
    public static string Text { get; } = typeof(ServerVersion).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "0";
}
