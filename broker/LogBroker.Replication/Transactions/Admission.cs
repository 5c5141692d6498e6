using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// The coordinator's permission for one transaction to write to one partition. It may arrive before the partition is enlisted, that is,
/// before the coordinator has committed the record that adds it. Acknowledgements then wait for that commit, so that every later
/// coordinator knows of an acknowledged write (T10). Used only from the partition's loop. Rules: docs/internals/transactions.md.
/// </summary>
public sealed class Admission(AdmissionRequest request, TransactionName name) : IAckRelay
{
    private List<Action<BrokerError?>>? _waiting;
    private BrokerError? _error;

    public AdmissionRequest Request => request;

    public TransactionName Name => name;

    internal bool IsEnlisted { get; private set; }

    /// <summary>Calls back with null once the partition is enlisted, or with an error if that is never confirmed.</summary>
    public void AfterEnlisted(Action<BrokerError?> then)
    {
        if (IsEnlisted || _error is not null)
        {
            then(_error);
        }
        else
        {
            (_waiting ??= []).Add(then);
        }
    }

    public void Complete(IProduceCallback callback, ulong correlationId, in ProduceOutcome outcome)
    {
        ProduceOutcome result = outcome;
        AfterEnlisted(error => callback.Completed(
            correlationId, error is null || result.Error is not null ? result : result with { Error = error, BaseOffset = Offset.None }));
    }

    internal void Enlist()
    {
        IsEnlisted = true;
        Release();
    }

    /// <summary>Fails the results that wait, unless the partition was enlisted.</summary>
    internal void Revoke()
    {
        _error = IsEnlisted ? null : TransactionErrors.NotEnlisted(request.Producer);
        Release();
    }

    private void Release()
    {
        if (_waiting is not { } waiting)
        {
            return;
        }

        _waiting = null;
        foreach (Action<BrokerError?> then in waiting)
        {
            then(_error);
        }
    }
}
