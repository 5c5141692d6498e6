using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Tests.Load;

/// <summary>Our system with the broker of the same configuration as these tests, which the bench's project has built.</summary>
internal static class BuiltSystem
{
    private static readonly DirectoryInfo Output = new(AppContext.BaseDirectory);

    public static string ServerFile =>
        Path.Combine(RepositoryRoot.Path, "broker", "LogBroker.Server", "bin", Output.Parent!.Name, Output.Name, "logbrokerd");

    public static LogBrokerSystem LogBroker()
    {
        var system = new LogBrokerSystem(ServerFile);
        Assert.Null(system.WhyAbsent());
        return system;
    }
}
