namespace LogBroker.Chaos;

/// <summary>The brokers, writers and consumer group member processes of a storm, recorded from the start. Not thread-safe.</summary>
internal sealed class StormScenario : IAsyncDisposable
{
    public const string Topic = "storm";
    public const string Group = "storm";

    private const int KilledBySigterm = 128 + Signals.Terminate;
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(60);

    private readonly string _directory;
    private readonly CancellationTokenSource _stopWriting = new();
    private readonly CancellationTokenSource _stopWatching = new();
    private readonly Dictionary<int, StormProcess> _members = [];
    private readonly List<string> _output = [];
    private readonly HistoryRecorder _recorder = new(TimeProvider.System);
    private Task _writing = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;
    private int _lastMember;
    private bool _hasFailed;

    private StormScenario(StormSettings settings, string directory, ChaosCluster cluster)
    {
        Settings = settings;
        _directory = directory;
        Cluster = cluster;
        Load = new LoadContext(cluster, _recorder, Topic, settings.Partitions);
        Watch = new GroupWatch(this);
        Readers = [.. Enumerable.Range(1, settings.Readers).Select(i => new ChaosReader(Load, $"reader {i}"))];
    }

    public StormSettings Settings { get; }

    public ChaosCluster Cluster { get; }

    public LoadContext Load { get; }

    public GroupHistory History { get; } = new();

    public GroupWatch Watch { get; }

    public IReadOnlyList<ChaosReader> Readers { get; }

    /// <summary>Members whose processes run, paused ones included.</summary>
    public IReadOnlyList<StormProcess> Members => [.. _members.Values];

    /// <summary>The errors that members reported, by reason and count.</summary>
    public IReadOnlyList<string> MemberErrors
    {
        get
        {
            lock (_output)
            {
                return [.. _output];
            }
        }
    }

    /// <summary>Starts everything; returns when all members have partitions.</summary>
    /// <param name="settings">The storm's settings.</param>
    /// <param name="members">The initial number of members.</param>
    /// <param name="network">Owned by the scenario; null connects the nodes directly.</param>
    public static async Task<StormScenario> StartAsync(StormSettings settings, int members, NodeNetwork? network = null)
    {
        string directory = settings.Directory ?? Directory.CreateTempSubdirectory("logbroker-storm-").FullName;
        var cluster = await ChaosCluster.StartAsync(
            directory, network ?? new DirectNetwork(settings.HasKafkaMembers), new PlainDisks(directory), nodesCount: settings.NodesCount);
        var scenario = new StormScenario(settings, directory, cluster);
        try
        {
            await scenario.Load.MakeTopicAsync(256 * 1024, StartTime);
            scenario._writing = Task.WhenAll(settings.Writers.Select(writer =>
                Task.Run(() => new ChaosWriter(scenario.Load, writer).RunAsync(scenario._stopWriting.Token))));
            scenario._watching = Task.WhenAll(
                scenario.Readers.Select(reader => Task.Run(() => reader.RunAsync(scenario._stopWatching.Token)))
                .Append(Task.Run(() => scenario.Watch.RunAsync(scenario._stopWatching.Token))));
            for (int i = 0; i < members; i++)
            {
                scenario.AddMember();
            }

            await Wait.UntilAsync(
                () => scenario.Watch.Holders == members, StartTime,
                () => $"{members} members have partitions, not {scenario.Watch.Holders}");
            return scenario;
        }
        catch (Exception e)
        {
            string logs = scenario.TailOfLogs();
            await scenario.DisposeAsync();
            throw new InvalidOperationException($"the storm did not begin: {e.Message}\n{logs}", e);
        }
    }

    /// <summary>Starts a member, cycling through the kinds.</summary>
    public void AddMember()
    {
        int id = ++_lastMember;
        var kind = Settings.MemberKinds[id % Settings.MemberKinds.Count];
        string servers = kind is MemberKind.SdkAuto or MemberKind.SdkManual ? Cluster.Servers : Cluster.KafkaServers;
        var order = new MemberArguments(kind, servers, Group, Topic, Settings.SessionSeconds, Settings.Seed + id, id);
        var process = NodeProcess.Start(
            [Programs.Chaos, .. order.Words],
            new Dictionary<string, string>(),
            Path.Combine(_directory, $"member{id}.log"),
            line => OnMemberLine(id, line));
        _members[id] = new StormProcess(id, process);
    }

    /// <summary>SIGKILL.</summary>
    public async Task KillAsync(StormProcess member)
    {
        History.Add(member.Id, GroupEventKind.Killed);
        await member.Process.KillAsync();
        await EndAsync(member);
    }

    /// <summary>SIGSTOP, until <see cref="Resume"/>.</summary>
    public void Pause(StormProcess member, TimeSpan time)
    {
        member.ResumeAtNs = GroupHistory.NowNs + (long)time.TotalNanoseconds;
        History.Add(member.Id, GroupEventKind.Paused);
        member.Process.Signal(Signals.Stop);
    }

    /// <summary>SIGCONT.</summary>
    public void Resume(StormProcess member)
    {
        History.Add(member.Id, GroupEventKind.Resumed);
        member.Process.Signal(Signals.Continue);
        member.ResumeAtNs = 0;
        member.ResumedNs = GroupHistory.NowNs;
    }

    /// <summary>SIGTERM: the member leaves the group cleanly.</summary>
    public async Task StopAsync(StormProcess member)
    {
        int code = await member.Process.StopAsync();

        // A member that got SIGTERM before it installed its handler has not joined the group.
        bool hasBegun = code != KilledBySigterm || member.Process.LastLines.Length > 0;
        if (code != 0 && hasBegun)
        {
            Load.AddProblem($"member {member.Id} ended with {code} after SIGTERM:\n{member.Process.LastLines}");
        }

        await EndAsync(member);
    }

    /// <summary>Reports members that exited unexpectedly as failures, and treats them as killed from then on.</summary>
    public async Task BuryAsync()
    {
        foreach (var member in Members.Where(member => member.Process is { HasEnded: true, IsEndExpected: false }))
        {
            Load.AddProblem($"member {member.Id} ended by itself with {member.Process.ExitCode}:\n{member.Process.LastLines}");
            History.Add(member.Id, GroupEventKind.Killed);
            await EndAsync(member);
        }
    }

    /// <summary>Stops the writers, lets the group reach the log end, stops it, reads all replicas and checks the histories.</summary>
    public async Task<StormOutcome> FinishAsync(GroupCheckOptions minimum)
    {
        StormOutcome outcome = await new StormEnd(this, _recorder, StopWritingAsync, StopWatchingAsync).RunAsync(minimum);
        _hasFailed = !outcome.IsValid;
        return outcome with { Directory = _directory };
    }

    /// <summary>The tails of the nodes' logs, for a failure message.</summary>
    public string TailOfLogs() => string.Join('\n', Cluster.Nodes.Select(node => $"--- node {node.Id}\n{node.Process?.LastLines}"));

    public async ValueTask DisposeAsync()
    {
        await _stopWriting.CancelAsync();
        await _stopWatching.CancelAsync();
        foreach (var member in Members)
        {
            await member.Process.DisposeAsync();
        }

        await Cluster.DisposeAsync();
        if (Settings.Directory is null && !_hasFailed)
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private async Task StopWritingAsync()
    {
        await _stopWriting.CancelAsync();
        await _writing;
    }

    private async Task StopWatchingAsync()
    {
        await _stopWatching.CancelAsync();
        await _watching;
    }

    private async Task EndAsync(StormProcess member)
    {
        await member.Process.DisposeAsync();
        _members.Remove(member.Id);
    }

    private void OnMemberLine(int member, string line)
    {
        if (MemberLine.TryParse(line, member, out var e))
        {
            History.Add(e);
            return;
        }

        lock (_output)
        {
            _output.Add($"member {member}: {line}");
        }
    }
}
