using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using Microsoft.AspNetCore.Http;
using Outcome = LogBroker.Protocol.V1.SettledPartition.Types.Outcome;
using SettleAction = LogBroker.Protocol.V1.SettleRange.Types.Action;

namespace LogBroker.HttpApi;

/// <summary>Settles a job at the leader of its partition. Every route is safe to repeat.</summary>
internal static class JobSettling
{
    private const long DelaySecondsMax = 365 * 24 * 3600;

    public static Task AcceptAsync(HttpCall call) => RespondAsync(call, new() { Action = SettleAction.Accept });

    public static Task RenewAsync(HttpCall call) => RespondAsync(call, new() { Action = SettleAction.Renew });

    public static Task RejectAsync(HttpCall call) =>
        RespondAsync(call, new() { Action = SettleAction.Reject, Reason = call.Api.Text("reason") ?? "" });

    public static Task RetryAsync(HttpCall call)
    {
        var range = new SettleRange { Action = SettleAction.Release, Reason = call.Api.Text("reason") ?? "" };
        if (call.Api.Number("delay", DelaySecondsMax) is { } seconds)
        {
            range.DelayMs = 1000 * seconds;
        }

        return RespondAsync(call, range);
    }

    /// <summary>Returns a job that no client has seen, without counting an attempt.</summary>
    public static Task GiveBackAsync(LogBrokerClient client, string queue, JobReceipt job) =>
        SettleAsync(client, queue, job, new() { Action = SettleAction.GiveBack }, CancellationToken.None);

    private static async Task RespondAsync(HttpCall call, SettleRange range)
    {
        Outcome outcome = await SettleAsync(call.Client, call.Names[0], JobReceipt.Parse(call.Names[1]), range, call.Cancellation);
        bool isRepeated = outcome == Outcome.AlreadyFinished && range.Action != SettleAction.Renew;
        if (outcome != Outcome.Done && !isRepeated)
        {
            throw new HttpApiException(
                StatusCodes.Status409Conflict,
                "LOCK_LOST",
                "this receipt does not hold the job: it was settled, its lock has expired, or the queue was reset; take a job again");
        }

        await HttpResponses.WriteAsync(
            call.Context, StatusCodes.Status200OK, new { Outcome = outcome == Outcome.Done ? "done" : "already-finished" });
    }

    private static async Task<Outcome> SettleAsync(
        LogBrokerClient client, string queue, JobReceipt job, SettleRange range, CancellationToken cancellation)
    {
        range.First = job.Offset;
        range.Attempt = job.Attempt;
        var request = new SettleRequest { Queue = queue, WorkerId = job.WorkerId };
        request.Partitions.Add(
            new SettlePartition { Topic = job.Topic, Partition = job.Partition, Generation = job.Generation, Ranges = { range } });
        Check.Topic(job.Topic);
        OffsetFinder.CheckPartition(await client.Metadata.GetAsync(job.Topic, cancellation), job.Partition);
        long begin = client.Options.TimeProvider.GetTimestamp();
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                string server = client.Metadata.LeaderOf(job.Topic, job.Partition)?.Server
                    ?? throw client.Metadata.NoLeader(new TopicPartition(job.Topic, job.Partition));
                SettleResponse response = await client.Calls.CallServerAsync(server, QueueMethods.Settle, request, cancellation);
                return response.Partitions[0].Error is { Code: not 0 } error
                    ? throw CallErrors.ToException(error, new CallInfo(server, job.Topic, job.Partition))
                    : response.Partitions[0].Outcomes[0];
            }
            catch (LogBrokerException e)
            {
                await OffsetFinder.WaitOrThrowAsync(client.Calls, e, begin, attempt, cancellation);
                await client.Metadata.RefreshAsync(job.Topic, cancellation, useOtherServer: true);
            }
        }
    }
}
