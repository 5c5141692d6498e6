namespace LogBroker.Chaos;

/// <summary>The storage for the nodes' data directories.</summary>
internal abstract class NodeDisks : IAsyncDisposable
{
    /// <summary>The data directory of a node. The node creates it.</summary>
    public abstract string DataDirectory(int node);

    /// <summary>Snapshots what a simultaneous power cut would leave on these nodes' disks. Call it while they are under SIGSTOP.</summary>
    /// <exception cref="FaultUnavailableException">These disks cannot simulate a power cut.</exception>
    public virtual Task FreezeAsync(params int[] nodes) =>
        throw new FaultUnavailableException("A power cut needs loop images, which need root.");

    /// <summary>Replaces a node's disk with its snapshot. Call it after the process has exited.</summary>
    public virtual Task ThawAsync(int node) => throw new FaultUnavailableException("A power cut needs loop images, which need root.");

    /// <summary>Replaces a node's disk with an empty one. Call it after the process has exited.</summary>
    public virtual Task WipeAsync(int node)
    {
        Directory.Delete(DataDirectory(node), recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>Saves a copy of a node's data directory. Call it after the process has exited.</summary>
    public async Task SaveAsync(int node)
    {
        if (Directory.Exists(SavedDirectory(node)))
        {
            Directory.Delete(SavedDirectory(node), recursive: true);
        }

        await Shell.RunAsync("cp", "-a", "--sparse=always", DataDirectory(node), SavedDirectory(node));
    }

    /// <summary>Replaces a node's data directory with the saved copy. Call it after the process has exited.</summary>
    public async Task RestoreAsync(int node)
    {
        Directory.Delete(DataDirectory(node), recursive: true);
        await Shell.RunAsync("cp", "-a", "--sparse=always", SavedDirectory(node), DataDirectory(node));
        await KeepAsync(node);
    }

    /// <summary>Flushes files copied into a node's directory, on disks that simulate power cuts.</summary>
    protected virtual Task KeepAsync(int node) => Task.CompletedTask;

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>The path of the saved copy.</summary>
    public string SavedDirectory(int node) => DataDirectory(node) + ".saved";
}

/// <summary>Plain sibling directories. Only a wipe loses their data.</summary>
internal sealed class PlainDisks(string directory) : NodeDisks
{
    public override string DataDirectory(int node) => Path.Combine(directory, $"node{node}");
}
