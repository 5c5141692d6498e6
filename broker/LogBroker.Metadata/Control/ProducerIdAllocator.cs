using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Allocates unique producer ids in blocks, each committed as a metadata log record. The rest of a block is discarded at a restart. Every
/// call runs under <see cref="ChangeLock"/>, which guards the block.
/// </summary>
internal sealed class ProducerIdAllocator(ClusterView cluster, Controller controller)
{
    private const int BlockIds = 1000;

    /// <summary>The log that the block came from; a reopened log needs a new block.</summary>
    private MetadataLog? _blockSource;

    private long _next;
    private long _end;

    /// <summary>Implements <c>IBroker.InitProducer</c>.</summary>
    public async ValueTask<Result<ProducerIdentity>> Init(ProducerIdentity? current, CancellationToken cancellation) =>
        await controller.Run<ProducerIdentity>(cancellation, async () =>
        {
            if (_blockSource != cluster.Metadata)
            {
                _blockSource = cluster.Metadata;
                _next = 0;
                _end = 0;
            }

            if (current is { } known)
            {
                if (known.Epoch < 0 || !WasAllocated(known.Id))
                {
                    return new BrokerError(
                        ErrorCode.UnknownProducer, $"producer id {known.Id} with epoch {known.Epoch} was never allocated");
                }

                if (known.Epoch < short.MaxValue)
                {
                    return known with { Epoch = (short)(known.Epoch + 1) };
                }
            }

            Result<ProducerId> id = await Next();
            return id.IsOk ? new ProducerIdentity(id.Value, 0) : id.Error;
        });

    private async Task<Result<ProducerId>> Next()
    {
        if (_next == _end)
        {
            ProducerId first = cluster.Metadata.State.NextProducerId;
            if (await controller.Commit(new MetadataRecord.ProducerIdBlock(first, BlockIds)) is { } error)
            {
                return error;
            }

            _next = first.Value;
            _end = first.Value + BlockIds;
        }

        return new ProducerId(_next++);
    }

    /// <summary>True if this id was allocated, before or after the last restart.</summary>
    private bool WasAllocated(ProducerId id)
    {
        bool isUnusedInBlock = id.Value >= _next && id.Value < _end;
        return id.Value > 0 && id.Value < cluster.Metadata.State.NextProducerId.Value && !isUnusedInBlock;
    }
}

/// <summary>A producer id and its epoch.</summary>
public readonly record struct ProducerIdentity(ProducerId Id, short Epoch);
