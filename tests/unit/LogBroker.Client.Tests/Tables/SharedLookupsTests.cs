using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Concurrent look-ups in one partition. The response to a key is its length, in the place of the partition.</summary>
public sealed class SharedLookupsTests
{
    private readonly Channel<(int Keys, TaskCompletionSource Respond)> _requests = Channel.CreateUnbounded<(int, TaskCompletionSource)>();
    private readonly FakeTimeProvider _clock = new();
    private readonly SharedLookups _shared;

    public SharedLookupsTests() => _shared = new SharedLookups(RequestAsync, _clock);

    [Fact]
    public async Task Callers_that_wait_share_the_next_request_and_never_one_in_flight()
    {
        Task<TableLookup>[] found = [.. Enumerable.Range(1, 5).Select(bytes => Get(bytes))];
        (await NextAsync(keys: 1)).SetResult();
        TaskCompletionSource shared = await NextAsync(keys: 4);
        Task<TableLookup> late = Get(5);
        shared.SetResult();
        Assert.Equal([1, 2, 3, 4, 5], (await Task.WhenAll(found)).Select(f => f.Partition));
        Assert.False(late.IsCompleted);
        (await NextAsync(keys: 1)).SetResult();
        Assert.Equal(5, (await late).Partition);
    }

    [Fact]
    public async Task A_cancelled_caller_does_not_affect_the_others()
    {
        using var cancel = new CancellationTokenSource();
        Task<TableLookup>[] found = [Get(1), Get(2, cancel.Token), Get(3)];
        (await NextAsync(keys: 1)).SetResult();
        TaskCompletionSource shared = await NextAsync(keys: 2);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => found[1]);
        shared.SetResult();
        Assert.Equal(3, (await found[2]).Partition);
    }

    [Fact]
    public async Task A_huge_key_is_requested_alone_and_fails_alone()
    {
        Task<TableLookup>[] found = [Get(1), Get(100_000), Get(3)];
        (await NextAsync(keys: 1)).SetResult();
        (await NextAsync(keys: 1)).SetException(new InvalidDataException());
        (await NextAsync(keys: 1)).SetResult();
        await Assert.ThrowsAsync<InvalidDataException>(() => found[1]);
        Assert.Equal(3, (await found[2]).Partition);
    }

    [Fact]
    public async Task A_late_caller_does_not_fail_at_the_timeout_of_an_early_one()
    {
        Task<TableLookup>[] early = [Get(1), Get(2)];
        _clock.Advance(TimeSpan.FromSeconds(29));
        Task<TableLookup> late = Get(3);
        var timeout = new LogBrokerException(Protocol.ErrorCode.Timeout, "the time is over");
        (await NextAsync(keys: 1)).SetException(timeout);
        (await NextAsync(keys: 2)).SetException(timeout);
        await Assert.AllAsync(early, failed => Assert.ThrowsAsync<LogBrokerException>(() => failed));
        (await NextAsync(keys: 1)).SetResult();
        Assert.Equal(3, (await late).Partition);
    }

    private Task<TableLookup> Get(int keyBytes, CancellationToken? cancel = null) =>
        _shared.GetAsync(new byte[keyBytes], cancel ?? default);

    private async Task<TaskCompletionSource> NextAsync(int keys)
    {
        (int requested, TaskCompletionSource respond) = await _requests.Reader.ReadAsync();
        Assert.Equal(keys, requested);
        return respond;
    }

    private async Task<TableLookup[]> RequestAsync(byte[][] keys, long begin, CancellationToken cancellation)
    {
        var respond = new TaskCompletionSource();
        _requests.Writer.TryWrite((keys.Length, respond));
        await respond.Task.WaitAsync(cancellation);
        return [.. keys.Select(key => new TableLookup(key.Length, new(), new()))];
    }
}
