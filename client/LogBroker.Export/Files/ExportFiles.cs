using System.Collections.Concurrent;
using LogBroker.Export.Stores;
using LogBroker.Protocol;

namespace LogBroker.Export.Files;

/// <summary>
/// The files of one topic in a store, which are all the state of its export. Each partition's files form a chain: a file is named by the
/// end of the one before it, and no name is created twice. So no two runs can store the same offset. Thread-safe.
/// </summary>
internal sealed class ExportFiles(IExportStore store, ExportedTopic topic)
{
    private const int ParallelReads = 16;

    /// <summary>Returns where the files of each partition end. It changes nothing in a store that has another topic's files.</summary>
    /// <param name="logStarts">The log start offset of each partition, where a new export begins.</param>
    /// <param name="ct">Cancels the calls.</param>
    /// <exception cref="ExportException">The store cannot take this topic's files.</exception>
    public async Task<long[]> OpenAsync(long[] logStarts, CancellationToken ct)
    {
        Dictionary<int, (FileName Name, long Bytes)> lastFiles = [];
        await store.ListAsync((text, bytes) =>
        {
            if (FileName.Parse(text) is { } name && name.Start >= lastFiles.GetValueOrDefault(name.Partition).Name.Start)
            {
                lastFiles[name.Partition] = (name, bytes);
            }
        }, ct);

        ConcurrentDictionary<int, long> ends = [];
        await Parallel.ForEachAsync(
            lastFiles.Values,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct },
            async (file, token) => ends[file.Name.Partition] = await ReadEndAsync(file.Name, file.Bytes, token));

        StartFile start = await new StartFile(topic.Name, topic.Id, logStarts).FindOrCreateAsync(store, ct);
        RequireOwn(StartFile.Name, new ExportedTopic(start.Topic, start.TopicId));
        return [.. logStarts.Select((_, partition) => ends.GetValueOrDefault(partition, start.StartOf(partition)))];
    }

    /// <summary>False if the name is taken.</summary>
    public Task<bool> TryCreateAsync(FileName name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        store.TryCreateAsync(name.ToString(), content, ct);

    /// <summary>Follows a partition's files from a name on. Returns where they end: the name's own offset if it is free.</summary>
    /// <exception cref="ExportException">One of them is not this topic's.</exception>
    public async Task<long> FindEndAsync(FileName name, CancellationToken ct)
    {
        while (await store.SizeOfAsync(name.ToString(), ct) is { } bytes)
        {
            name = name with { Start = await ReadEndAsync(name, bytes, ct) };
        }

        return name.Start;
    }

    private async Task<long> ReadEndAsync(FileName name, long bytes, CancellationToken ct)
    {
        FileFooter? footer = await FileFooter.ReadAsync(store, name.ToString(), bytes, ct);
        if (footer is null || footer.End <= name.Start)
        {
            throw new ExportException(
                ExitCode.Corruption,
                $"{store.Url}/{name} is damaged, or was not written by an export",
                "move it away; the next run exports its records again, if the topic still has them");
        }

        RequireOwn(name.ToString(), footer.Topic);
        return footer.End;
    }

    private void RequireOwn(string name, ExportedTopic found)
    {
        if (found.Id == topic.Id)
        {
            return;
        }

        string origin = found.Name == topic.Name
            ? $"an earlier topic {topic.Name}, or that of another cluster (id {ShownValue.Of(found.Id)}; this one has {topic.Id})"
            : $"the topic {ShownValue.Of(found.Name)}, not {topic.Name}";
        throw new ExportException(ExitCode.Conflict, $"{store.Url}/{name} is from {origin}", ExportException.OtherUrlHint);
    }
}
