using System.Runtime.ExceptionServices;
using System.Threading.Channels;
using LogBroker.Export.Files;
using LogBroker.Export.Rows;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Export.Running;

/// <summary>Encodes a few files at a time, and stores those of each partition in their order. Only the run's loop calls it.</summary>
internal sealed class FileWriter(ExportFiles files, ExportedTopic topic, SchemaCache schemas, RawParts raw, IExportObserver observer)
{
    /// <summary>The files that are being encoded or stored.</summary>
    private const int FilesMax = 4;

    private readonly SemaphoreSlim _freeEncoders = new(Math.Min(Environment.ProcessorCount, FilesMax));
    private readonly Channel<MemoryStream> _freeOutputs = CreateOutputs();
    private ExceptionDispatchInfo? _failure;
    private volatile bool _needsDrain;

    /// <summary>True after a failure, or once another run has ended a file at another offset than this one.</summary>
    public bool NeedsDrain => _needsDrain;

    /// <summary>Takes over a buffer. Returns once there is room to encode it.</summary>
    public async Task StartAsync(PartitionExport partition, RecordBuffer buffer, CancellationToken ct)
    {
        await _freeEncoders.WaitAsync(ct);
        MemoryStream output = await _freeOutputs.Reader.ReadAsync(ct);
        Task previous = partition.LastWrite;
        partition.LastWrite = Task.Run(() => WriteAsync(partition, buffer, output, previous, ct), CancellationToken.None);
    }

    /// <summary>Waits for all writes, and returns the first failure since the last call.</summary>
    public async Task<ExceptionDispatchInfo?> DrainAsync()
    {
        List<MemoryStream> outputs = [];
        while (outputs.Count < FilesMax)
        {
            outputs.Add(await _freeOutputs.Reader.ReadAsync());
        }

        foreach (MemoryStream output in outputs)
        {
            _freeOutputs.Writer.TryWrite(output);
        }

        _needsDrain = false;
        return Interlocked.Exchange(ref _failure, null);
    }

    private static Channel<MemoryStream> CreateOutputs()
    {
        var outputs = Channel.CreateUnbounded<MemoryStream>();
        for (int i = 0; i < FilesMax; i++)
        {
            outputs.Writer.TryWrite(new MemoryStream());
        }

        return outputs;
    }

    private async Task WriteAsync(PartitionExport partition, RecordBuffer buffer, MemoryStream output, Task previous, CancellationToken ct)
    {
        try
        {
            UndecodedRecords? undecoded = await EncodeAsync(buffer, output, ct);
            await previous;
            if (partition.StoredEnd == buffer.Start)
            {
                await StoreAsync(partition, buffer, output, ct);
                if (undecoded is not null)
                {
                    observer.OnUndecoded(undecoded);
                }
            }
        }
        catch (Exception e)
        {
            await previous;
            Interlocked.CompareExchange(ref _failure, ExceptionDispatchInfo.Capture(e), null);
            _needsDrain = true;
        }
        finally
        {
            _freeOutputs.Writer.TryWrite(output);
        }
    }

    private async Task<UndecodedRecords?> EncodeAsync(RecordBuffer buffer, MemoryStream output, CancellationToken ct)
    {
        try
        {
            FileSchemas found = await FileSchemas.FindAsync(buffer, raw, schemas, ct);
            output.SetLength(0);

            // On a thread of its own that yields to the others: the pool fetches meanwhile, and the runtime optimizes this very code.
            return await Task.Factory.StartNew(
                () =>
                {
                    HostSystem.LowerThreadPriority();
                    return ParquetEncoder.Write(buffer, found, new FileFooter(topic, buffer.End), output, ct);
                },
                ct,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        }
        finally
        {
            buffer.Dispose();
            _freeEncoders.Release();
        }
    }

    private async Task StoreAsync(PartitionExport partition, RecordBuffer buffer, MemoryStream output, CancellationToken ct)
    {
        var name = new FileName(buffer.Partition, buffer.Start);
        long end = buffer.End;
        if (await files.TryCreateAsync(name, output.GetBuffer().AsMemory(0, (int)output.Length), ct))
        {
            observer.OnFile(buffer.Count, output.Length);
        }
        else
        {
            end = await files.FindEndAsync(name, ct);
        }

        if (end == buffer.Start)
        {
            throw new ExportException(ExitCode.Conflict, $"the name {name} is taken, but not by a file", "remove what has that name");
        }

        partition.StoredEnd = end;
        observer.OnProgress(end - buffer.Start);
        if (end != buffer.End)
        {
            _needsDrain = true;
        }
    }
}
