[assembly: AssemblyFixture(typeof(BrokerEnvironment))]

namespace LogBroker.TestTools;

/// <summary>What every broker process that a test starts inherits.</summary>
public sealed class BrokerEnvironment
{
    public BrokerEnvironment()
    {
        // One on a rather full disk is healthy too.
        Environment.SetEnvironmentVariable("LOGBROKER__Storage__DiskLowWatermark", "1%");

        // Commands do not use the profiles of whoever runs the tests.
        Environment.SetEnvironmentVariable("LOGBROKER_PROFILES", Path.Combine(AppContext.BaseDirectory, "no-profiles.json"));

        // Hexadecimal. They live for seconds, and a third of their processor time went into compiling anew, optimised, what was called
        // 30 times. Most end before they have run a second without new code, and so never count calls.
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountingDelayMs", "3E8");
        Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "1000");
    }
}
