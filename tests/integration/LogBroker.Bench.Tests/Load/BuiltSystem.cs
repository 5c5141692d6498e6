using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Tests.Load;

/// <summary>LogBroker as a benchmarked system. The bench project builds its broker in the same configuration as these tests.</summary>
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
