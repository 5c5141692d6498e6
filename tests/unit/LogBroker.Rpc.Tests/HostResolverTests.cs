using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace LogBroker.Rpc.Tests;

/// <summary>Regression: with the first name server down, each attempt timed out in its own look-up, and nodes never connected.</summary>
public sealed class HostResolverTests
{
    private const string Host = "broker.test";

    private static readonly IPAddress First = IPAddress.Parse("127.0.0.2");
    private static readonly IPAddress Second = IPAddress.Parse("127.0.0.3");

    private readonly Channel<TaskCompletionSource<IPAddress[]>> _lookups = Channel.CreateUnbounded<TaskCompletionSource<IPAddress[]>>();
    private readonly HostResolver _resolver;

    public HostResolverTests() => _resolver = new HostResolver(_ =>
    {
        var lookup = new TaskCompletionSource<IPAddress[]>();
        _lookups.Writer.TryWrite(lookup);
        return lookup.Task.GetAwaiter().GetResult();
    });

    /// <summary>Regression: with one CPU, a slow look-up held the pool's only thread, and late heartbeats caused elections.</summary>
    [Fact]
    public async Task ALookupBlocksNoThreadOfThePool()
    {
        var resolver = new HostResolver(_ => [Thread.CurrentThread.IsThreadPoolThread ? Second : First]);
        Assert.Equal([new IPEndPoint(First, 1)], await resolver.ResolveAsync(Host, 1, CancellationToken.None));
    }

    [Fact]
    public async Task ALookupOutlastsSeveralAttempts()
    {
        await TimeOutAsync(port: 1);
        await TimeOutAsync(port: 1);
        Task<IPEndPoint[]> third = _resolver.ResolveAsync(Host, 1, CancellationToken.None);
        (await _lookups.Reader.ReadAsync()).SetResult([First]);

        Assert.Equal([new IPEndPoint(First, 1)], await third);
    }

    [Fact]
    public async Task ATimelyResultIsNotKept()
    {
        await AssertLooksUpAgainAsync(port: 1);
        Assert.Null(_resolver.PendingLookup(Host, 1));
        await AssertLooksUpAgainAsync(port: 1);
    }

    /// <summary>Regression: the connection for metadata took each result, so a reader's connection for records never got one.</summary>
    [Fact]
    public async Task ALateResultServesAttemptsUntilTheNextLookupEnds()
    {
        await TimeOutAsync(port: 1);
        (await _lookups.Reader.ReadAsync()).SetResult([First]);
        await _resolver.PendingLookup(Host, 1)!;
        Assert.Equal([new IPEndPoint(First, 1)], await _resolver.ResolveAsync(Host, 1, CancellationToken.None));
        Assert.Equal([new IPEndPoint(First, 1)], await _resolver.ResolveAsync(Host, 1, CancellationToken.None));

        (await _lookups.Reader.ReadAsync()).SetResult([Second]);
        await _resolver.PendingLookup(Host, 1)!;
        Assert.Equal([new IPEndPoint(Second, 1)], await _resolver.ResolveAsync(Host, 1, CancellationToken.None));
        Assert.Null(_resolver.PendingLookup(Host, 1));

        await AssertLooksUpAgainAsync(port: 1);
    }

    [Fact]
    public async Task AFailureIsReportedOnce()
    {
        await TimeOutAsync(port: 1);
        (await _lookups.Reader.ReadAsync()).SetException(new SocketException((int)SocketError.HostNotFound));
        await Assert.ThrowsAsync<SocketException>(() => _resolver.ResolveAsync(Host, 1, CancellationToken.None));

        await AssertLooksUpAgainAsync(port: 1);
    }

    [Fact]
    public async Task AnotherPortOfTheHostDoesNotTakeTheResult()
    {
        await TimeOutAsync(port: 1);
        (await _lookups.Reader.ReadAsync()).SetResult([First]);

        await AssertLooksUpAgainAsync(port: 2);
        Assert.Equal([new IPEndPoint(First, 1)], await _resolver.ResolveAsync(Host, 1, CancellationToken.None));
    }

    [Fact]
    public async Task ARejectedNameLeavesNothingPending()
    {
        var resolver = new HostResolver(_ => throw new ArgumentException("the name is too long"));
        await Assert.ThrowsAsync<ArgumentException>(() => resolver.ResolveAsync(Host, 1, CancellationToken.None));
        Assert.Null(resolver.PendingLookup(Host, 1));
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("[::1]")]
    public async Task AnAddressNeedsNoLookup(string host)
    {
        Assert.Equal([IPEndPoint.Parse(host + ":1")], await _resolver.ResolveAsync(host, 1, CancellationToken.None));
        Assert.Equal(0, _lookups.Reader.Count);
    }

    private async Task TimeOutAsync(int port)
    {
        using var timeout = new CancellationTokenSource();
        Task attempt = _resolver.ResolveAsync(Host, port, timeout.Token);
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => attempt);
    }

    private async Task AssertLooksUpAgainAsync(int port)
    {
        Task<IPEndPoint[]> attempt = _resolver.ResolveAsync(Host, port, CancellationToken.None);
        (await _lookups.Reader.ReadAsync()).SetResult([Second]);
        Assert.Equal([new IPEndPoint(Second, port)], await attempt);
    }
}
