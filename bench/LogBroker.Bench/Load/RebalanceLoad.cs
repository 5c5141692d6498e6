using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Load;

/// <summary>
/// Repeats one kind of rebalance; the first repeat is not counted. A member that will be killed runs as a separate process. Checks that the
/// members received every written record.
/// </summary>
internal static class RebalanceLoad
{
    private static readonly TimeSpan StepLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Between two steps, so that the group is quiet again.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(300);

    public static async Task<ClientResult> RunAsync(LoadTarget target, CancellationToken cancellationToken)
    {
        if (target.Scenario.Step == GroupStep.Converge)
        {
            return Result(await ConvergeAsync(target, cancellationToken));
        }

        var coverage = new Coverage(target.Scenario.Partitions);
        await using SteadyFlow flow = SteadyFlow.Start(target, cancellationToken);
        Task<List<double>> steps = target.Scenario.Step switch
        {
            GroupStep.Join => JoinAsync(target, coverage, cancellationToken),
            GroupStep.JoinSecond or GroupStep.Leave => BesideAnotherAsync(target, coverage, flow, cancellationToken),
            GroupStep.Death => DeathAsync(target, cancellationToken),
            _ => throw new BenchException($"{target.Scenario.Name}: no step of a group is asked for"),
        };
        ClientResult result = Result(await steps);
        (long records, ulong checksum) = await flow.StopAsync();
        return result with { RecordsAcknowledged = records, ValuesChecksum = checksum };
    }

    private static ClientResult Result(List<double> seconds) => new()
    {
        Client = LoadProgram.ClientName,
        StepSeconds = [.. seconds.Skip(1)],
    };

    private static async Task<List<double>> ConvergeAsync(LoadTarget target, CancellationToken cancellationToken)
    {
        var seconds = new List<double>();
        for (int repeat = 0; repeat <= target.Scenario.Repeats; repeat++)
        {
            var shares = new EvenShares(target.Scenario);
            string group = target.GroupName(repeat);
            GroupMember[] members = [];
            try
            {
                long begin = Stopwatch.GetTimestamp();
                members =
                [
                    .. Enumerable.Range(0, target.Scenario.Consumers)
                        .Select(i => new GroupMember(target, group, (partitions, isMore) => shares.Change(i, partitions, isMore))),
                ];
                Array.ForEach(members, m => m.Start());
                await UntilAsync(() => shares.EvenSinceTicks is not null, members, "there were no even shares", cancellationToken);
                await Task.Delay(QuietTime, cancellationToken);
                seconds.Add(Stopwatch.GetElapsedTime(begin, shares.RequireStill()).TotalSeconds);
            }
            finally
            {
                await Task.WhenAll(members.Select(m => m.DisposeAsync().AsTask()));
            }
        }

        return seconds;
    }

    private static async Task<List<double>> JoinAsync(LoadTarget target, Coverage coverage, CancellationToken cancellationToken)
    {
        var seconds = new List<double>();
        for (int repeat = 0; repeat <= target.Scenario.Repeats; repeat++)
        {
            await Task.Delay(QuietTime, cancellationToken);
            long begin = Stopwatch.GetTimestamp();
            await using var member = new GroupMember(target, target.GroupName(0), got: coverage.Add);
            member.Start();
            await UntilAsync(() => member.FirstOfAllTicks > 0, [member], "no record came", cancellationToken);
            seconds.Add(Stopwatch.GetElapsedTime(begin, member.FirstOfAllTicks).TotalSeconds);
        }

        return seconds;
    }

    private static async Task<List<double>> BesideAnotherAsync(
        LoadTarget target, Coverage coverage, SteadyFlow flow, CancellationToken cancellationToken)
    {
        int half = target.Scenario.Partitions / 2;
        var joins = new List<double>();
        var leaves = new List<double>();
        await using var first = new GroupMember(target, target.GroupName(0), got: coverage.Add);
        first.Start();
        await UntilAsync(() => first.FirstOfAllTicks > 0, [first], "no record came", cancellationToken);
        for (int repeat = 0; repeat <= target.Scenario.Repeats; repeat++)
        {
            await Task.Delay(QuietTime, cancellationToken);
            long begin = Stopwatch.GetTimestamp();
            var second = new GroupMember(target, target.GroupName(0), got: coverage.Add);
            Task? leaving = null;
            try
            {
                second.Start();
                await UntilAsync(() => second.FirstOfAllTicks > 0, [first, second], "the second member got no record", cancellationToken);
                joins.Add(Stopwatch.GetElapsedTime(begin, second.FirstOfAllTicks).TotalSeconds);
                await UntilAsync(() => first.Held == half && second.Held == half, [first, second], "no even shares", cancellationToken);
                await Task.Delay(QuietTime, cancellationToken);
                int[] partitions = second.Partitions;
                first.Forget();
                begin = Stopwatch.GetTimestamp();
                leaving = second.DisposeAsync().AsTask();
                await UntilAsync(
                    () => first.FirstTicksOfAll(partitions) is not null, [first], "nothing came from what was left", cancellationToken);
                leaves.Add(Stopwatch.GetElapsedTime(begin, first.FirstTicksOfAll(partitions)!.Value).TotalSeconds);
            }
            finally
            {
                await (leaving ?? second.DisposeAsync().AsTask());
            }
        }

        (long written, _) = await flow.StopAsync();
        await UntilAsync(() => coverage.Records >= written, [first], "the group skipped records", cancellationToken);
        return target.Scenario.Step == GroupStep.Leave ? leaves : joins;
    }

    private static async Task<List<double>> DeathAsync(LoadTarget target, CancellationToken cancellationToken)
    {
        int half = target.Scenario.Partitions / 2;
        var seconds = new List<double>();
        await using var first = new GroupMember(target, target.GroupName(0));
        first.Start();
        await UntilAsync(() => first.FirstOfAllTicks > 0, [first], "no record came", cancellationToken);
        for (int repeat = 0; repeat <= target.Scenario.Repeats; repeat++)
        {
            using MemberProcess second = MemberProcess.Start(target);
            await UntilAsync(() => first.Held == half && second.IsReading, [first], "no even shares", cancellationToken);
            await Task.Delay(QuietTime, cancellationToken);
            int[] partitions = [.. Enumerable.Range(0, target.Scenario.Partitions).Except(first.Partitions)];
            first.Forget();
            long begin = Stopwatch.GetTimestamp();
            second.Kill();
            await UntilAsync(
                () => first.FirstTicksOfAll(partitions) is not null, [first], "nothing came from what was left", cancellationToken);
            seconds.Add(Stopwatch.GetElapsedTime(begin, first.FirstTicksOfAll(partitions)!.Value).TotalSeconds);
        }

        return seconds;
    }

    private static async Task UntilAsync(
        Func<bool> isThere, IReadOnlyList<GroupMember> members, string otherwise, CancellationToken cancellationToken)
    {
        long begin = Stopwatch.GetTimestamp();
        while (!isThere())
        {
            if (members.Select(m => m.Failure).FirstOrDefault(f => f is not null) is { } failure)
            {
                throw new BenchException($"a member of the group failed: {failure.Message}", failure);
            }

            if (Stopwatch.GetElapsedTime(begin) > StepLimit)
            {
                throw new BenchException($"{otherwise} within {StepLimit.TotalSeconds:0} s");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }
}
