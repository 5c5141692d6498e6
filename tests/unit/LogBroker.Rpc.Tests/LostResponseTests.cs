using LogBroker.Rpc.Server;
using LogBroker.Rpc.Tests.Interop;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Tests;

/// <summary>
/// Kestrel leaves a stale flag on a pooled stream about once in ten thousand large responses (dotnet/aspnetcore#53736). That must not lose
/// a response. The race is too rare for a test, so the test sets the flag itself.
/// </summary>
public sealed class LostResponseTests
{
    [Fact]
    public async Task APooledStreamWithAStaleKestrelFlagServesItsNextCall()
    {
        Assert.True(KestrelFlagWorkaround.IsSupported);
        var streams = new List<IFeatureCollection>();
        await using var server = await TestServer.StartAsync(services: s => s.Unary(TestServiceMethods.EmptyCall, (_, context) =>
        {
            streams.Add(context.Call.Features);
            return Task.FromResult(new Empty());
        }));
        for (int i = 0; i < 20; i++)
        {
            await server.Channel.Unary(TestServiceMethods.EmptyCall, new Empty(), new CallOptions(timeout: TimeSpan.FromSeconds(20)));
            KestrelFlagWorkaround.SetStaleFlag(streams[^1]);
        }

        Assert.True(streams.Distinct(ReferenceEqualityComparer.Instance).Count() < streams.Count, "no stream was used again");
    }
}
