[assembly: AssemblyFixture(typeof(BrokerEnvironment))]

namespace LogBroker.TestTools;

/// <summary>Sets the environment variables that every broker process of a test inherits.</summary>
public sealed class BrokerEnvironment
{
    public BrokerEnvironment()
    {
        // Keeps brokers healthy on a nearly full disk.
        Environment.SetEnvironmentVariable("LOGBROKER__Storage__DiskLowWatermark", "1%");

        // Commands must not use the developer's own profiles.
        Environment.SetEnvironmentVariable("LOGBROKER_PROFILES", Path.Combine(AppContext.BaseDirectory, "no-profiles.json"));

        // The values are hexadecimal. These brokers live for seconds, and spent a third of their CPU time recompiling methods that had been
        // called 30 times. With a delay of one second, most exit before the runtime starts to count calls.
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountingDelayMs", "3E8");
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "1000");
    }
}
