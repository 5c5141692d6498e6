using System.Collections.Immutable;

namespace LogBroker.Metadata;

/// <summary>
/// The credential that each current one has replaced, as far as this process has seen the change. It grants nothing, and is in no snapshot.
/// One writer; any thread reads.
/// </summary>
internal sealed class PreviousCredentials
{
    private volatile ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential> _credentials = [];

    public ScramCredential? Find(string user, ScramMechanism mechanism) => _credentials.GetValueOrDefault((user, mechanism));

    /// <summary>Call before a record is applied to a state.</summary>
    public void OnRecord(AccessState state, MetadataRecord record)
    {
        if (record is not MetadataRecord.AccessChanged changed)
        {
            return;
        }

        foreach (AccessChange.OfUser change in changed.Changes.OfType<AccessChange.OfUser>())
        {
            if (state.Credentials.TryGetValue((change.User, change.Mechanism), out ScramCredential? current))
            {
                Replace((change.User, change.Mechanism), current, change.Credential);
            }
        }
    }

    /// <summary>Call before a snapshot replaces a state.</summary>
    public void OnSnapshot(AccessState state, AccessState snapshot)
    {
        foreach (((string, ScramMechanism) key, ScramCredential current) in state.Credentials)
        {
            Replace(key, current, snapshot.Credentials.GetValueOrDefault(key));
        }
    }

    private void Replace((string, ScramMechanism) key, ScramCredential current, ScramCredential? next)
    {
        if (next is null)
        {
            _credentials = _credentials.Remove(key);
        }
        else if (!current.IsSameAs(next))
        {
            _credentials = _credentials.SetItem(key, current);
        }
    }
}
