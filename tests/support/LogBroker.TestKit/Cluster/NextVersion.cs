namespace LogBroker.TestKit;

/// <summary>A later version, which has one more feature. Tests of an upgrade take this version for the older one.</summary>
public static class NextVersion
{
    public static ClusterFeature Feature { get; } = new("of-the-next-version");

    public static IReadOnlyList<ClusterFeature> Features { get; } = [.. ClusterFeature.All, Feature];
}
