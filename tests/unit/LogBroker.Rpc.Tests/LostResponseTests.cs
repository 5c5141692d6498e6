using LogBroker.Rpc.Server;
using LogBroker.Rpc.Tests.Interop;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Tests;

/// <summary>
/// What Kestrel leaves behind on a pooled stream, once in some ten thousand large answers (dotnet/aspnetcore#53736), costs no answer. The
/// race itself is too rare for a test: here its result is made.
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
