namespace LogBroker.Protocol;

/// <summary>A topic's requirement for the keys and values of produced records. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRecordCheck
{
    /// <summary>Returns why the topic refuses a record, and what to do about it; null if it accepts the record.</summary>
    string? FindFault(in RecordParts record);
}
