namespace LogBroker;

/// <summary>The traits by which .ci/run selects tests, as in <c>--filter Category=Heavy</c>. Compiled into every test project.</summary>
internal static class TestTraits
{
    public const string Category = "Category";

    /// <summary>Set by the attributes of heavy tests.</summary>
    public const string Heavy = "Heavy";

    /// <summary>Set by <see cref="GuaranteeAttribute"/>.</summary>
    public const string Guarantee = "Guarantee";

    /// <summary>For heavy tests of the first tier's projects that only <c>.ci/run --full</c> runs.</summary>
    public const string Long = "Long";

    /// <summary>For tests that choose the number of their seeds by <see cref="TestEffort.Sample"/>.</summary>
    public const string Sampled = "Sampled";

    /// <summary>For tests that choose their crash points by <see cref="TestEffort.Stride"/>.</summary>
    public const string CrashPoints = "CrashPoints";

    /// <summary>Damages each kind of file in each way, or a sample of them: see <see cref="TestEffort.Stride"/>.</summary>
    public const string Damages = "Damages";
}
