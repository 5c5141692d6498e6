using LogBroker.Mirror.Source;

namespace LogBroker.Client.Tests.MirrorSource;

/// <summary>Checks that a failure names its cause, and never the password.</summary>
internal static class SourceAssert
{
    public const string Password = "hunter2";
    public const string Jaas = $"sasl.jaas.config=Module required username=\"mirror\" password=\"{Password}\";";

    public static void IsRefused(string cause, Func<object> open) =>
        Check(SourceFailure.Configuration, cause, Assert.Throws<SourceException>(open));

    public static async Task CannotConnectAsync(SourceFailure failure, string cause, ISourceCluster source)
    {
        await using (source)
        {
            Check(failure, cause, await Assert.ThrowsAsync<SourceException>(() => source.GetMetadataAsync(default)));
        }
    }

    public static async Task ConnectsAsync(ISourceCluster source)
    {
        await using (source)
        {
            Assert.Equal("old", (await source.GetMetadataAsync(default)).ClusterId);
        }
    }

    public static void Check(SourceFailure failure, string cause, SourceException thrown)
    {
        Assert.True(thrown.Message.Contains(cause, StringComparison.Ordinal), thrown.Message);
        Assert.DoesNotContain(Password, thrown.ToString(), StringComparison.Ordinal);
        Assert.Equal(failure, thrown.Failure);
    }
}
