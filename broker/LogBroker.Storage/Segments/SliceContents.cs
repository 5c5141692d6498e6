namespace LogBroker.Storage;

/// <summary>Notes which batches of a slice have records, while they are added in order.</summary>
public struct SliceContents
{
    private bool _endsEmpty;

    /// <summary>As <see cref="LogSlice.HasRecords"/>.</summary>
    public bool HasRecords { get; set; }

    /// <summary>As <see cref="LogSlice.HasEmptyRun"/>.</summary>
    public bool HasEmptyRun { get; private set; }

    public void Add(bool isEmpty)
    {
        HasRecords |= !isEmpty;
        HasEmptyRun |= isEmpty && _endsEmpty;
        _endsEmpty = isEmpty;
    }
}
