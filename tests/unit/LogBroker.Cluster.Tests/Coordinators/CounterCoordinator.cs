using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>A complete coordinator, to show what <see cref="CoordinatorRuntime"/> leaves to write: replicated named counters.</summary>
internal sealed class CounterCoordinator(CoordinatorRuntime runtime) : ICoordinator
{
    public static readonly CoordinatorKind Kind = new("counter", "counters");

    private readonly Dictionary<string, Counter> _counters = [];

    /// <summary>Plugs the coordinator into a broker that has not started yet.</summary>
    public static void AddTo(Broker broker) => broker.Plugins.Add(new CoordinatorHost<CounterCoordinator>(
        broker.Self, broker.Threads, broker.Cluster, Kind, waitingBytesMax: 1 << 20, runtime => new CounterCoordinator(runtime)));

    /// <summary>Adds one to a counter, and returns its new value once that is committed.</summary>
    public static async Task<Result<long>> Increment(Broker broker, string id)
    {
        CoordinatorHost<CounterCoordinator> host = broker.Plugins.OfType<CoordinatorHost<CounterCoordinator>>().Single();
        return host.Find(id, out CounterCoordinator coordinator) is { } error
            ? error
            : await host.Call<Result<long>>(respond => coordinator.Increment(id, respond), CancellationToken.None);
    }

    public BrokerError? Load(IEnumerable<LiveRecord> liveRecords)
    {
        foreach (LiveRecord record in liveRecords)
        {
            CounterOf(CoordinatorKeys.HeadOf(record.Key)!.Value.Id).Value = BitConverter.ToInt64(record.Value);
        }

        return null;
    }

    public void OnLoadFailed(BrokerError error) => Assert.Fail(error.Message);

    public void Unload() => _counters.Clear();

    private void Increment(string id, Action<Result<long>> respond) => runtime.Post(() =>
    {
        if ((runtime.Refusal(id) ?? runtime.Writer.BusyError(id)) is { } refusal)
        {
            respond(refusal);
            return;
        }

        Counter counter = CounterOf(id);
        long value = ++counter.Value;
        byte[] key = [0, 0, 0, (byte)id.Length, .. Encoding.ASCII.GetBytes(id)];
        Assert.Null(runtime.Writer.Write(new CoordinatorWrite(counter, [new RecordToWrite(key, BitConverter.GetBytes(value))])
        {
            Callback = error => respond(error is null ? value : error),
        }));
    });

    private Counter CounterOf(string id) => _counters.TryGetValue(id, out Counter? counter) ? counter : _counters[id] = new Counter(id);

    private sealed class Counter(string id) : CoordinatedEntity(id)
    {
        public long Value { get; set; }
    }
}
