using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>
/// Takes one job of a queue. It tries the leaders of the queue's partitions one after the other, and then waits at all of them at once. A
/// call is never cancelled, because a job whose response is lost would stay locked and lose an attempt; a surplus job is given back.
/// </summary>
internal sealed class JobTaking(HttpCall call, string queue)
{
    private const int WaitSecondsMax = 60;

    /// <summary>A long wait consists of short ones, so that those which are no longer needed end soon.</summary>
    private const int RoundMs = 1_000;

    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(5);

    private readonly LogBrokerClient _client = call.Client;
    private readonly string _workerId = "http-" + RandomNumberGenerator.GetHexString(24, lowercase: true);
    private LogBrokerException? _failure;
    private bool _hasResponse;

    public static async Task TakeAsync(HttpCall call)
    {
        using var output = new RecordOutput(call, HttpResponses.Json);
        var taking = new JobTaking(call, call.Names[0]);
        if (await taking.WaitAsync(TimeSpan.FromSeconds(call.Api.Number("wait", WaitSecondsMax) ?? 1)) is not { } job)
        {
            call.Context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        try
        {
            call.Cancellation.ThrowIfCancellationRequested();
            string head = $$"""{"receipt":"{{taking.ReceiptOf(job)}}","attempt":{{job.Attempt}},"lockMs":{{job.LockMs}},"record":""";
            Encoding.UTF8.GetBytes(head, output.Buffer);
            await output.AddAsync(RecordOf(job));
        }
        catch
        {
            _ = taking.GiveBackAsync(Task.FromResult<ReceivedRecord?>(job));
            throw;
        }

        output.Buffer.Write("}\n"u8);
        await output.FlushAsync();
    }

    private static ShownRecord RecordOf(ReceivedRecord job) => new(job.Topic, job.Partition, job.Offset, job.TimestampMs)
    {
        Key = job.HasKey ? job.Key.Memory : default(ReadOnlyMemory<byte>?),
        Value = job.HasValue ? job.Value.Memory : default(ReadOnlyMemory<byte>?),
        Headers = [.. job.Headers.Select(h => new RecordHeader(h.Key, h.HasValue ? h.Value.Memory : default(ReadOnlyMemory<byte>?)))],
    };

    private JobReceipt ReceiptOf(ReceivedRecord job) => new(job.Topic, job.Partition, job.Offset, job.Attempt, job.Generation, _workerId);

    /// <summary>Returns null if a leader has responded, and none had a job in time.</summary>
    private async Task<ReceivedRecord?> WaitAsync(TimeSpan wait)
    {
        long begin = call.Api.Time.GetTimestamp();
        QueueDefinition definition = await _client.Queues.GetAsync(queue, call.Cancellation);
        DeadLetterRequirement.Check(definition);
        IReadOnlyList<string> topics = definition.Topics;
        Leader[] leaders = await LeadersAsync(topics, refreshes: false);
        foreach (Leader leader in leaders)
        {
            if (await ReceiveAsync(leader, waitMs: 0) is { } job)
            {
                return job;
            }
        }

        for (int attempt = 1; ; attempt++)
        {
            call.Cancellation.ThrowIfCancellationRequested();
            int leftMs = (int)Math.Clamp((wait - call.Api.Time.GetElapsedTime(begin)).TotalMilliseconds, 0, RoundMs);
            if (leftMs == 0 && _hasResponse)
            {
                return null;
            }

            if (_failure is not null || leaders.Length == 0)
            {
                // While some leader responds, the others may stay unreachable for the whole wait.
                LogBrokerException failure = _failure ?? new(ErrorCode.NotLeader, $"no partition of {ShownValue.Of(queue)} has a leader");
                long failingSince = _hasResponse ? call.Api.Time.GetTimestamp() : begin;
                await OffsetFinder.WaitOrThrowAsync(_client.Calls, failure, failingSince, attempt, call.Cancellation);
            }

            leaders = await LeadersAsync(topics, refreshes: _failure is not null || leaders.Length == 0);
            _failure = null;
            if (await FirstAsync([.. leaders.Select(leader => ReceiveAsync(leader, leftMs))]) is { } job)
            {
                return job;
            }
        }
    }

    /// <summary>In random order, so that no partition starves.</summary>
    private async Task<Leader[]> LeadersAsync(IReadOnlyList<string> topics, bool refreshes)
    {
        HashSet<Leader> leaders = [];
        foreach (string topic in topics)
        {
            var known = refreshes
                ? await _client.Metadata.RefreshAsync(topic, call.Cancellation, useOtherServer: true)
                : await _client.Metadata.GetAsync(topic, call.Cancellation);
            IEnumerable<string?> servers = known.Partitions.Select(p => _client.Metadata.LeaderOf(topic, p.Partition)?.Server);
            leaders.UnionWith(servers.OfType<string>().Select(server => new Leader(topic, server)));
        }

        return [.. leaders.Shuffle()];
    }

    private async Task<ReceivedRecord?> FirstAsync(List<Task<ReceivedRecord?>> calls)
    {
        try
        {
            while (calls.Count > 0)
            {
                Task<ReceivedRecord?> done = await Task.WhenAny(calls);
                calls.Remove(done);
                if (await done is { } job)
                {
                    return job;
                }
            }

            return null;
        }
        finally
        {
            foreach (Task<ReceivedRecord?> surplus in calls)
            {
                _ = GiveBackAsync(surplus);
            }
        }
    }

    private async Task<ReceivedRecord?> ReceiveAsync(Leader leader, int waitMs)
    {
        var request = new ReceiveRequest { Queue = queue, WorkerId = _workerId, Topic = leader.Topic, MaxWaitMs = waitMs };
        try
        {
            ReceiveResponse response = await _client.Calls.CallServerAsync(
                leader.Server, QueueMethods.Receive, request, new CallInfo(leader.Server), LeaderTimeout, CancellationToken.None);
            _hasResponse = true;
            return response.Records.FirstOrDefault();
        }
        catch (LogBrokerException e) when (e.IsRetriable)
        {
            _failure = e;
            return null;
        }
    }

    private async Task GiveBackAsync(Task<ReceivedRecord?> receiving)
    {
        try
        {
            if (await receiving is { } job)
            {
                await JobSettling.GiveBackAsync(_client, queue, ReceiptOf(job));
            }
        }
        catch (Exception e) when (e is LogBrokerException or ObjectDisposedException)
        {
            // The job returns when its lock expires.
        }
    }

    private sealed record Leader(string Topic, string Server);
}
