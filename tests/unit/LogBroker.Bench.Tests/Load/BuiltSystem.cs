using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Tests.Load;

/// <summary>Our system with the broker of the same configuration as these tests, which the bench's project has built.</summary>
internal static class BuiltSystem
{
    public static LogBrokerSystem LogBroker()
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        string configuration = output.Parent!.Name;
        string file = Path.Combine(RepositoryRoot.Path, "broker", "LogBroker.Server", "bin", configuration, output.Name, "logbrokerd");
        var system = new LogBrokerSystem(file);
        Assert.Null(system.WhyAbsent());
        return system;
    }
}
