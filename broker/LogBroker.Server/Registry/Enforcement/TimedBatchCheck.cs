using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Server.Registry;

/// <summary>Refuses a batch whose patterns take too long together, because other requests wait behind it (G24). For one batch.</summary>
internal sealed class TimedBatchCheck(IRecordCheck records) : IRecordCheck
{
    private static readonly string TooSlow =
        $"the schema's patterns take more than {PatternTime.Max.TotalSeconds} s for its batch; send it alone, or {PatternTime.Remedy}";

    private TimeSpan _spent;

    public string? FindFault(in RecordParts record)
    {
        if (_spent > PatternTime.Max)
        {
            return TooSlow;
        }

        TimeSpan before = PatternTime.OnThisThread;
        string? fault = records.FindFault(record);
        _spent += PatternTime.OnThisThread - before;
        return fault;
    }
}
