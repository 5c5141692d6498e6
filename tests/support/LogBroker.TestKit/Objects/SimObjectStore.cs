using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>How a simulated store misbehaves. Fractions are of all requests.</summary>
internal sealed record SimStoreFaults
{
    /// <summary>The longest time before a request takes effect, and again before its response, in milliseconds.</summary>
    public double DelayMsMax { get; init; } = 1;

    /// <summary>Added to each request, in milliseconds.</summary>
    public double DelayMsMin { get; init; }

    /// <summary>Requests that fail without an effect.</summary>
    public double Refusals { get; init; }

    /// <summary>Requests that take effect, and fail.</summary>
    public double LostResponses { get; init; }

    /// <summary>Writes that fail, and take effect up to two seconds later.</summary>
    public double LateWrites { get; init; }

    /// <summary>Requests that fail at their deadline.</summary>
    public double Hangs { get; init; }
}

/// <summary>
/// An object store in memory, which all nodes of a test may share. Without a scheduler it completes each call at once, and is thread-safe.
/// </summary>
public sealed class SimObjectStore : IObjectStore
{
    /// <summary>A request that hangs fails after this time.</summary>
    public const int DeadlineMs = 3_000;

    private readonly SimScheduler? _scheduler;
    private readonly SimRandom _random = new(0);
    private readonly SortedDictionary<string, byte[]> _mountPoint = new(StringComparer.Ordinal);
    private readonly List<Action> _held = [];

    public SimObjectStore()
    {
    }

    internal SimObjectStore(SimScheduler scheduler, SimRandom random) => (_scheduler, _random) = (scheduler, random);

    public string Url => "s3://simulated";

    public bool CanBeUnmounted { get; init; }

    /// <summary>The stored objects, for a test to inspect and to damage.</summary>
    public SortedDictionary<string, byte[]> Objects { get; init; } = new(StringComparer.Ordinal);

    /// <summary>While true, requests meet an empty directory.</summary>
    public bool IsUnmounted { get; set; }

    /// <summary>Given the operation (put, get, list or delete) and the key, returns true to refuse a request.</summary>
    public Func<string, string, bool>? Refuses { get; set; }

    /// <summary>Rises with each change of <see cref="Objects"/> by a request.</summary>
    public int Changes { get; private set; }

    /// <summary>The number of requests, by operation.</summary>
    public Dictionary<string, int> Requests { get; } = [];

    public long BytesRead { get; private set; }

    public long ObjectsListed { get; private set; }

    internal SimStoreFaults Faults { get; set; } = new();

    /// <summary>Like <see cref="Refuses"/>, to hold a request until <see cref="Release"/>.</summary>
    internal Func<string, string, bool>? Holds { get; set; }

    internal int Held => _held.Count;

    /// <summary>Called with the operation and the key after a put or a delete has taken effect.</summary>
    internal Action<string, string>? Changed { get; set; }

    /// <summary>Called right after the step in which a put was sent.</summary>
    internal Action<string, byte[]>? Sent { get; set; }

    private SortedDictionary<string, byte[]> Visible => IsUnmounted ? _mountPoint : Objects;

    public Task Put(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        byte[] copy = content.ToArray();
        _scheduler?.After(0, () => Sent?.Invoke(key, copy));
        return Request("put", key, () => Visible[key] = copy, cancellation);
    }

    public async Task<int> Read(string key, long position, Memory<byte> destination, CancellationToken cancellation)
    {
        byte[] content = await Request("get", key, () => Visible.GetValueOrDefault(key), cancellation)
            ?? throw new ObjectNotFoundException(Url, key);
        int bytes = (int)Math.Clamp(content.Length - position, 0, destination.Length);
        content.AsMemory((int)Math.Min(position, content.Length), bytes).CopyTo(destination);
        BytesRead += bytes;
        return bytes;
    }

    public Task List(string prefix, KeyRange range, Func<StoredObject, bool> take, CancellationToken cancellation) => Request(
        "list", prefix,
        () => Visible.Where(o => o.Key.StartsWith(prefix, StringComparison.Ordinal) && range.Has(o.Key)).Select(Listed).All(take),
        cancellation);

    public Task Delete(string key, CancellationToken cancellation) => Request("delete", key, () => Visible.Remove(key), cancellation);

    /// <summary>The objects outlive a client.</summary>
    public void Dispose()
    {
    }

    /// <summary>Resumes the held requests, and holds no more.</summary>
    internal void Release()
    {
        Holds = null;
        _held.ForEach(request => request());
        _held.Clear();
    }

    private Task<T> Request<T>(string operation, string key, Func<T> effect, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(cancellation);
        }

        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Objects)
        {
            Requests[operation] = Requests.GetValueOrDefault(operation) + 1;
            if (Holds?.Invoke(operation, key) == true)
            {
                _held.Add(() => Serve(operation, key, effect, done));
            }
            else
            {
                Serve(operation, key, effect, done);
            }
        }

        return done.Task;
    }

    private void Serve<T>(string operation, string key, Func<T> effect, TaskCompletionSource<T> done)
    {
        bool writes = operation is "put" or "delete";
        bool hangs = _random.Chance(Faults.Hangs);
        bool isLate = writes && _random.Chance(Faults.LateWrites);
        if (hangs || isLate || Refuses?.Invoke(operation, key) == true || _random.Chance(Faults.Refusals))
        {
            After(hangs ? DeadlineMs : Delay(), Fail);
            _ = isLate ? _scheduler?.After(SimScheduler.Ms(_random.Between(1, 2_000)), () => Apply()) : null;
            return;
        }

        After(Faults.DelayMsMin + Delay(), () =>
        {
            T result = Apply();
            After(Delay(), _random.Chance(Faults.LostResponses) ? Fail : () => done.SetResult(result));
        });

        void Fail() => done.SetException(new ObjectStoreException($"{Url}: the {operation} of {key} failed"));

        T Apply()
        {
            T result = effect();
            if (writes)
            {
                Changes++;
                Changed?.Invoke(operation, key);
            }

            return result;
        }
    }

    private StoredObject Listed(KeyValuePair<string, byte[]> stored)
    {
        ObjectsListed++;
        return new StoredObject(stored.Key, stored.Value.Length);
    }

    private double Delay() => _random.UpTo(Faults.DelayMsMax);

    private void After(double ms, Action action)
    {
        if (_scheduler is null)
        {
            action();
        }
        else
        {
            _scheduler.After(SimScheduler.Ms(ms), action);
        }
    }
}
