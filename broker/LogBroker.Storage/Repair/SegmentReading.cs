using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Passes on the batches of one segment before the checkpoint, as a repair would write them. Changes nothing.</summary>
public sealed class SegmentReading : SegmentCheck
{
    private readonly Action<RecordBatch> _onBatch;

    internal SegmentReading(
        RecoveringLog log, RecoveryCheckpoint checkpoint, Offset baseOffset, Offset start, Offset end, Action<RecordBatch> onBatch)
        : base(
            WindowOf(log, baseOffset), baseOffset, checkpoint.Epochs, () => IndexOf(log, baseOffset), baseOffset, end,
            checkpoint.BytesOf(baseOffset))
    {
        _onBatch = onBatch;
        LogStart = start;
        EndsLog = baseOffset == checkpoint.FileBase;
    }

    /// <summary>The first damage so far, or null.</summary>
    public LogDamage? Damage => FirstDamage;

    private protected override void OnBatch(RecordBatch batch, bool isCopy)
    {
        if (batch.NextOffset > LogStart)
        {
            _onBatch(batch);
        }
    }
}
